package io.grapevine.rest.jobs;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.Caller;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobPage;
import io.grapevine.coordination.JobQuery;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.JournalReader;
import io.grapevine.coordination.PeerNames;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.WorkType;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.model.JobView;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import java.net.URI;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.util.LinkedMultiValueMap;
import org.springframework.util.MultiValueMap;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.support.ServletUriComponentsBuilder;

/**
 * Retries jobs that ended without success, singly or in bulk. A retry is a new job, and the old one
 * keeps its outcome.
 */
@RestController
@RequestMapping(path = JobController.PATH, produces = MediaType.APPLICATION_JSON_VALUE)
final class JobRetryController {
  /**
   * The statuses that a bulk retry matches by default. Cancelling is deliberate, so {@code
   * CANCELLED} must be requested explicitly.
   */
  private static final List<String> DEFAULT_STATUSES = List.of("FAILED", "EXPIRED", "REFUSED");

  private final CoordinationService service;
  private final JournalReader journal;
  private final PeerNames names;
  private final Submissions submissions;
  private final JobViews views;

  /**
   * The answer to a retry by filter.
   *
   * @param items the new jobs, the oldest first
   * @param skipped the matching jobs that were not retried
   * @param nextCursor continues with older jobs; null if there are none
   */
  record Retries(List<JobView> items, List<Skipped> skipped, @Nullable String nextCursor) {}

  record Skipped(String id, String detail) {}

  JobRetryController(
      CoordinationService service,
      JournalReader journal,
      PeerNames names,
      Submissions submissions,
      JobViews views) {
    this.service = service;
    this.journal = journal;
    this.names = names;
    this.submissions = submissions;
    this.views = views;
  }

  @PostMapping("/{id}/retry")
  ResponseEntity<JobView> retry(@PathVariable JobId id, Caller caller) {
    Job retry =
        retry(journal.find(id).orElseThrow(() -> Parameters.jobNotFound(id.toString())), caller);
    String context = ServletUriComponentsBuilder.fromCurrentContextPath().build().getPath();
    return ResponseEntity.accepted()
        .location(
            URI.create(requireNonNullElse(context, "") + JobController.PATH + "/" + retry.id()))
        .body(views.accepted(retry));
  }

  /**
   * Retries the jobs that match a filter. Jobs that were already retried do not match, so repeating
   * the call continues with the next ones.
   */
  @PostMapping("/retry")
  @ResponseStatus(HttpStatus.ACCEPTED)
  Retries retryAll(
      @RequestParam @Nullable WorkType type,
      @RequestParam @Nullable String worker,
      @RequestParam @Nullable Instant submittedAfter,
      @RequestParam @Nullable Instant submittedBefore,
      @RequestParam(defaultValue = "1000") @Min(1) @Max(Parameters.LIMIT_MAX) int limit,
      @RequestParam @Nullable JobId cursor,
      @RequestParam MultiValueMap<String, String> parameters,
      Caller caller) {
    MultiValueMap<String, String> filter = new LinkedMultiValueMap<>(parameters);
    filter.putIfAbsent("status", DEFAULT_STATUSES);
    JobQuery query =
        new JobFilter(false, type, worker)
            .toQuery(
                filter,
                caller,
                names,
                submittedAfter,
                submittedBefore,
                cursor,
                limit,
                new JobQuery.Scope.Jobs());
    if (!query.statuses().stream().allMatch(JobStatus::isDead)) {
      throw Parameters.wrong("status", "must be among FAILED, EXPIRED, REFUSED and CANCELLED");
    }
    JobPage page = journal.list(query);
    List<JobView> retries = new ArrayList<>();
    List<Skipped> skipped = new ArrayList<>();
    for (Job job : page.jobs().reversed()) {
      try {
        retries.add(views.accepted(retry(job, caller)));
      } catch (ProblemException refused) {
        skipped.add(new Skipped(job.id().toString(), refused.detail()));
      }
    }
    return new Retries(retries, skipped, Objects.toString(page.next(), null));
  }

  /** The retry belongs to the same client, has the same options, and is due at once. */
  private Job retry(Job dead, Caller caller) {
    JobSpec job = dead.spec();
    if (!caller.mayDirect(job)) {
      throw ProblemException.of(
          ProblemType.RIGHT_MISSING, "Only the client that submitted a job may retry it.");
    }
    if (!dead.status().isDead()) {
      throw notRetried(
          "The job is %s. Only a job that has ended without success can be retried."
              .formatted(dead.status()));
    }
    if (job.batch() != null || job.isLive()) {
      throw notRetried("A batch or a live job cannot be retried. Submit the work again.");
    }
    // This payload has its secrets removed, so a different digest shows that the original had some.
    Content payload =
        service.payload(job.id()).orElseThrow(() -> Parameters.jobNotFound(job.id().toString()));
    if (!payload.digest().equals(job.payload().digest())) {
      throw notRetried(
          "The secrets of the job were erased when it ended. Submit it again with them.");
    }
    JobOptions options =
        job.options().toBuilder().runAt(null).after(null).retryOf(job.id()).build();
    return submissions.accept(new JobRequest(job.type(), payload, options, job.client(), null));
  }

  private static ProblemException notRetried(String detail) {
    return ProblemException.of(ProblemType.NOT_RETRIED, detail);
  }
}
