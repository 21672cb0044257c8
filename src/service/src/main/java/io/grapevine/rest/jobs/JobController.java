package io.grapevine.rest.jobs;

import io.grapevine.coordination.BulkSubmission;
import io.grapevine.coordination.Caller;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.store.JobQuery;
import io.grapevine.coordination.store.JobReader;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.rest.ApiClient;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.binding.RequestRecord;
import io.grapevine.rest.model.JobSubmission;
import io.grapevine.rest.model.JobView;
import io.grapevine.rest.model.PageView;
import io.grapevine.rest.model.SubmissionView;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.NotNull;
import jakarta.validation.constraints.Size;
import java.time.Instant;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.util.MultiValueMap;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Submits, lists, reads and cancels jobs. */
@RestController
@RequestMapping(path = JobController.PATH, produces = MediaType.APPLICATION_JSON_VALUE)
final class JobController {
  static final String PATH = "/api/v1/jobs";

  private final CoordinationService service;
  private final JobReader store;
  private final PeerNames names;
  private final JobViews views;
  private final SubmissionReader reader;
  private final Submissions submissions;
  private final JobPages pages;

  JobController(
      CoordinationService service,
      JobReader store,
      PeerNames names,
      JobViews views,
      SubmissionReader reader,
      Submissions submissions,
      JobPages pages) {
    this.service = service;
    this.store = store;
    this.names = names;
    this.views = views;
    this.reader = reader;
    this.submissions = submissions;
    this.pages = pages;
  }

  /** Submits a job, which {@link SubmissionArguments} has read from the body and validated. */
  @PostMapping(consumes = MediaType.APPLICATION_JSON_VALUE)
  @Requires(AccessLevel.SUBMIT)
  ResponseEntity<SubmissionView<JobView>> submit(
      JobRequest job, @RequestHeader("Prefer") @Nullable String prefer) {
    return submissions.submit(job, prefer);
  }

  @PostMapping(path = "/bulk", consumes = MediaType.APPLICATION_JSON_VALUE)
  @Requires(AccessLevel.SUBMIT)
  @ResponseStatus(HttpStatus.ACCEPTED)
  Bulk submitAll(
      @RequestBody JobList body,
      @RequestHeader("Idempotency-Key") @Nullable String key,
      ApiClient client) {
    String idempotencyKey = Parameters.idempotencyKey(key);
    List<JobRequest> jobs =
        body.jobs().stream().map(job -> reader.job(job, client.name(), idempotencyKey)).toList();
    BulkSubmission.Accepted all = submissions.acceptAll(jobs);
    return new Bulk(
        IntStream.range(0, all.jobs().size())
            .mapToObj(
                i ->
                    new SubmissionView<>(
                        Bulk.Item.of(all.jobs().get(i)), all.duplicates().contains(i)))
            .toList());
  }

  record JobList(
      @NotNull(message = "is required: a list of jobs")
          @Size(
              min = 1,
              max = BulkSubmission.MAX_JOBS,
              message = "must be a list of {min} to {max} jobs")
          List<JobSubmission> jobs)
      implements RequestRecord {}

  /**
   * The response to a bulk submission. It contains only summaries, because rendering full jobs
   * costs more than the insert.
   */
  record Bulk(List<SubmissionView<Item>> items) {
    record Item(String id, String type, JobStatus status) {
      static Item of(Job job) {
        return new Item(job.id().toString(), job.spec().type().name(), job.status());
      }
    }
  }

  @GetMapping
  @Requires(AccessLevel.READ)
  PageView<JobView> list(
      JobFilter filter,
      @RequestParam @Nullable JobId parent,
      @RequestParam @Nullable Instant submittedAfter,
      @RequestParam @Nullable Instant submittedBefore,
      @RequestParam @Nullable String search,
      @RequestParam(defaultValue = Parameters.LIMIT_DEFAULT) @Min(1) @Max(Parameters.MAX_LIMIT)
          int limit,
      @RequestParam @Nullable JobId cursor,
      @RequestParam MultiValueMap<String, String> parameters,
      Caller caller) {
    JobQuery query =
        filter.toQuery(
            parameters,
            caller,
            names,
            submittedAfter,
            submittedBefore,
            cursor,
            limit,
            parent == null ? new JobQuery.Scope.Jobs() : new JobQuery.Scope.ChildrenOf(parent));
    Predicate<Job> isFound =
        search == null ? _ -> true : new JobSearch(service, store.files(), names, search);
    return pages.read(query, isFound);
  }

  /**
   * Returns a job. A client without access to it gets only the broadcast outcome, which is public.
   */
  @GetMapping("/{id}")
  @Requires(AccessLevel.READ)
  JobView find(@PathVariable JobId id, Caller caller) {
    return store
        .find(id)
        .filter(found -> caller.mayUse(found.spec()))
        .map(views::full)
        .or(() -> views.broadcastOutcome(id).map(entry -> JobView.of(entry, names)))
        .orElseThrow(() -> Parameters.jobNotFound(id.toString()));
  }

  @PostMapping("/{id}/cancel")
  @Requires(AccessLevel.SUBMIT)
  @ResponseStatus(HttpStatus.ACCEPTED)
  JobView cancel(@PathVariable JobId id) {
    return views.full(
        submissions.cancel(id).orElseThrow(() -> Parameters.jobNotFound(id.toString())));
  }
}
