package io.grapevine.rest.jobs;

import static java.util.stream.Collectors.toMap;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.grapevine.coordination.BulkSubmission;
import io.grapevine.coordination.Caller;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.coordination.store.JobHead;
import io.grapevine.coordination.store.JobReader;
import io.grapevine.coordination.store.Releases;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.rest.RestProperties;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.binding.RawJson;
import io.grapevine.rest.binding.RequestRecord;
import io.grapevine.rest.jobs.JobActionController.Skipped;
import io.grapevine.rest.model.JobView;
import io.grapevine.rest.model.ResultView;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.rest.problem.ValidationErrors;
import jakarta.validation.constraints.NotNull;
import jakarta.validation.constraints.Size;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Polls and releases many jobs by their ids. {@link JobGate} does not see these ids, so each call
 * checks access itself, and treats another client's job as missing.
 */
@RestController
@RequestMapping(path = JobController.PATH, produces = MediaType.APPLICATION_JSON_VALUE)
final class JobIdsController {
  /** The maximum number of jobs in a response of {@link #findFinished}. */
  private static final int MAX_FINISHED = 50;

  /** A page ends with the job that takes it beyond this size. */
  private static final int PAGE_BYTES = 1 << 20;

  /** Roughly what the JSON of a full job adds to its stored history and result. */
  private static final int VIEW_BYTES = 1 << 10;

  private final CoordinationService service;
  private final JobReader store;
  private final JobViews views;
  private final Waits waits;
  private final Duration maxWait;

  JobIdsController(
      CoordinationService service,
      JobReader store,
      JobViews views,
      Waits waits,
      RestProperties properties) {
    this.service = service;
    this.store = store;
    this.views = views;
    this.waits = waits;
    this.maxWait = properties.maxWait();
  }

  record Ids(
      @NotNull(message = "is required")
          @Size(max = BulkSubmission.MAX_JOBS, message = "must list at most {max} jobs")
          List<JobId> ids)
      implements RequestRecord {
    List<JobId> distinct() {
      return ids.stream().distinct().toList();
    }

    @Override
    public ProblemException refusal(List<PayloadError> errors) {
      return ProblemException.of(
          ProblemType.INVALID_REQUEST,
          "The body must be an object with one field, ids, which is an array.",
          ValidationErrors.forResponse("", errors));
    }
  }

  /**
   * @param more whether the page ended before the last finished job
   */
  record Results(List<Item> items, boolean more) {
    /** A job with a plain result, any other finished job, or a missing job if both are null. */
    record Item(
        String id,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable RawJson result,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable JobView job) {}
  }

  record Finished(List<JobView> items, List<String> missing) {}

  record Released(List<Skipped> skipped) {}

  @PostMapping(path = "/results", consumes = MediaType.APPLICATION_JSON_VALUE)
  @Requires(AccessLevel.READ)
  ResponseEntity<Results> findResults(
      @RequestBody Ids body, @RequestHeader("Prefer") @Nullable String prefer, Caller caller) {
    List<JobId> ids = body.distinct();
    Map<JobId, JobHead> heads = heads(ids, caller);
    ResponseEntity.BodyBuilder response = ResponseEntity.ok();
    Optional<Duration> wait = WaitPreference.parse(prefer, maxWait);
    if (wait.isPresent()
        && !ids.isEmpty()
        && ids.stream().allMatch(id -> isUnfinished(heads.get(id)))
        && waits.awaitAny(ids, wait.get())) {
      response.header("Preference-Applied", WaitPreference.format(wait.get()));
      return response.body(page(ids, heads(ids, caller), JobIdsController::isPlain));
    }
    return response.body(page(ids, heads, JobIdsController::isPlain));
  }

  /** Like {@link #findResults}, but returns each job in full. */
  @PostMapping(path = "/finished", consumes = MediaType.APPLICATION_JSON_VALUE)
  @Requires(AccessLevel.READ)
  Finished findFinished(@RequestBody Ids body, Caller caller) {
    Map<JobId, JobHead> heads = heads(body.distinct(), caller);
    List<JobId> ids =
        body.distinct().stream()
            .filter(it -> !isUnfinished(heads.get(it)))
            .limit(MAX_FINISHED)
            .toList();
    List<Results.Item> items = page(ids, heads, _ -> false).items();
    return new Finished(
        items.stream().map(Results.Item::job).filter(Objects::nonNull).toList(),
        items.stream().filter(it -> it.job() == null).map(Results.Item::id).toList());
  }

  @PostMapping(path = "/bulk-release", consumes = MediaType.APPLICATION_JSON_VALUE)
  @Requires(AccessLevel.SUBMIT)
  Released releaseAll(@RequestBody Ids body, Caller caller) {
    List<JobId> ids = body.distinct();
    Map<JobId, JobHead> heads = heads(ids, caller);
    Map<JobId, String> refusals = new Releases(service).releaseHeads(List.copyOf(heads.values()));
    String missing = "This peer does not have the job for this client.";
    return new Released(
        ids.stream()
            .filter(id -> refusals.containsKey(id) || !heads.containsKey(id))
            .map(id -> new Skipped(id.toString(), refusals.getOrDefault(id, missing)))
            .toList());
  }

  private Map<JobId, JobHead> heads(List<JobId> ids, Caller caller) {
    return store.heads(ids).stream()
        .filter(it -> caller.mayUseJobsOf(it.client()))
        .collect(toMap(JobHead::id, it -> it));
  }

  private static boolean isUnfinished(@Nullable JobHead job) {
    return job != null && !job.status().isFinal();
  }

  private static boolean isPlain(JobHead job) {
    return job.hasPlainResult() && job.resultBytes() <= ResultView.MAX_JSON_SIZE;
  }

  /** Renders the first page of the jobs that have finished, or have no head and so are missing. */
  private Results page(List<JobId> ids, Map<JobId, JobHead> heads, Predicate<JobHead> isBrief) {
    List<JobId> ended = ids.stream().filter(id -> !isUnfinished(heads.get(id))).toList();
    List<JobHead> found = new ArrayList<>();
    int count = 0;
    for (long bytes = 0; count < ended.size() && bytes <= PAGE_BYTES; count++) {
      JobHead job = heads.get(ended.get(count));
      if (job != null) {
        found.add(job);
        bytes += job.resultBytes() + (isBrief.test(job) ? 0 : job.historyBytes() + VIEW_BYTES);
      }
    }
    Map<JobId, RawJson> results =
        plainResults(found.stream().filter(isBrief).map(JobHead::id).toList());
    List<JobId> others =
        found.stream().map(JobHead::id).filter(id -> !results.containsKey(id)).toList();
    Map<JobId, Job> jobs =
        others.isEmpty()
            ? Map.of()
            : store.findAll(others).stream().collect(toMap(Job::id, it -> it));
    List<Results.Item> items = new ArrayList<>();
    for (JobId id : ended.subList(0, count)) {
      Job job = jobs.get(id);
      // A row shows its outcome a moment before the job does, which then comes in the next call.
      if (job == null || job.status().isFinal()) {
        items.add(
            new Results.Item(id.toString(), results.get(id), job == null ? null : views.full(job)));
      }
    }
    return new Results(items, count < ended.size());
  }

  /** Leaves out results that are damaged or malformed, so that their jobs are shown in full. */
  private Map<JobId, RawJson> plainResults(List<JobId> ids) {
    Map<JobId, RawJson> results = new HashMap<>();
    store
        .plainResults(ids)
        .forEach(
            (id, it) ->
                results.compute(
                    id, (_, _) -> it.isDamaged() ? null : RawJson.of(it.bytes().array())));
    return results;
  }
}
