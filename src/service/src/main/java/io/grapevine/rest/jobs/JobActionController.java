package io.grapevine.rest.jobs;

import io.grapevine.coordination.Caller;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.store.Deletions;
import io.grapevine.coordination.store.JobPage;
import io.grapevine.coordination.store.JobQuery;
import io.grapevine.coordination.store.JobQuery.Scope;
import io.grapevine.coordination.store.JobReader;
import io.grapevine.coordination.store.Releases;
import io.grapevine.coordination.store.Retries;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobStatus;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.model.JobView;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import jakarta.validation.Valid;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpEntity;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.util.Assert;
import org.springframework.util.LinkedMultiValueMap;
import org.springframework.util.MultiValueMap;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/**
 * Retries, cancels, releases and deletes jobs, individually or by filter, and runs delayed jobs
 * early.
 */
@RestController
@RequestMapping(path = JobController.PATH, produces = MediaType.APPLICATION_JSON_VALUE)
final class JobActionController {
  private static final List<String> DEAD =
      Stream.of(JobStatus.values()).filter(JobStatus::isDead).map(Enum::name).toList();

  private static final List<String> UNFINISHED =
      Stream.of(JobStatus.values()).filter(status -> !status.isFinal()).map(Enum::name).toList();

  private static final List<String> FINISHED =
      Stream.of(JobStatus.values()).filter(JobStatus::isFinal).map(Enum::name).toList();

  private static final Set<String> FILTERS =
      Set.of(
          "after",
          "error",
          "status",
          "type",
          "label",
          "worker",
          "submitter",
          "concurrencyKey",
          "submittedAfter",
          "submittedBefore");

  /**
   * How long a bulk cancellation, which is already durable, waits for the jobs' outcomes before it
   * responds.
   */
  private static final Duration OUTCOME_LIMIT = Duration.ofSeconds(5);

  private final CoordinationService service;
  private final JobReader store;
  private final PeerNames names;
  private final SubmissionReader reader;
  private final JobViews views;

  /**
   * The response to a bulk retry, cancellation, release or deletion.
   *
   * @param items the retries, or the cancelled, released or deleted jobs, the oldest first
   * @param skipped the matching jobs that were not changed
   * @param nextCursor the cursor for the next page of matching jobs; null if there are no more
   */
  record Changes(List<JobView> items, List<Skipped> skipped, @Nullable String nextCursor) {}

  record Skipped(String id, String detail) {}

  /** The query parameters of a bulk operation, in addition to those of {@link JobFilter}. */
  record Range(
      @Nullable Instant submittedAfter,
      @Nullable Instant submittedBefore,
      @Min(1) @Max(Parameters.MAX_LIMIT) @Nullable Integer limit) {}

  /**
   * The position at which a bulk retry continues. The first call fixes the upper bound. Otherwise
   * the operation would never finish while new jobs keep failing.
   *
   * @param untilMillis the timestamp in the id of the newest job at the time of the first call
   */
  record RetryCursor(@Nullable JobId after, long untilMillis) {
    /** Parses a cursor. Spring calls this method to convert the query parameter. */
    public static RetryCursor valueOf(String text) {
      Assert.isTrue(
          text.matches("[^_]+_[0-9]{1,14}"),
          "must be the nextCursor from an earlier retry response");
      String[] parts = text.split("_", 2);
      return new RetryCursor(JobId.parse(parts[0]).orElseThrow(), Long.parseLong(parts[1]));
    }
  }

  JobActionController(
      SubmissionReader reader,
      CoordinationService service,
      JobReader store,
      PeerNames names,
      JobViews views) {
    this.service = service;
    this.store = store;
    this.names = names;
    this.reader = reader;
    this.views = views;
  }

  @PostMapping("/{id}/retry")
  @Requires(AccessLevel.SUBMIT)
  ResponseEntity<JobView> retry(@PathVariable JobId id, SubmissionParameters changes) {
    Job dead = find(id);
    Job retry =
        retry(dead, reader.fromQuery(changes, dead.spec().type(), dead.spec().payload()).options());
    return Submissions.created(views.accepted(retry));
  }

  /**
   * Retries the jobs that match a filter, in the order in which they were first submitted. Jobs
   * that were already retried do not match, so repeating the call continues with the next ones.
   * Cancelling is deliberate, so without a status the filter takes only those cancelled jobs whose
   * predecessor did not succeed.
   */
  @PostMapping("/retry")
  @Requires(AccessLevel.SUBMIT)
  @ResponseStatus(HttpStatus.ACCEPTED)
  Changes retryAll(
      JobFilter filter,
      @Valid Range range,
      @RequestParam @Nullable RetryCursor cursor,
      @RequestParam MultiValueMap<String, String> parameters,
      HttpEntity<byte[]> request,
      Caller caller) {
    refuseBody(request);
    if (Objects.equals(filter.retried(), true)) {
      throw Parameters.invalidParameter(
          "retried", "must be false, since a job can be retried only once");
    }
    RetryCursor from = cursor == null ? firstCursor() : cursor;
    JobId end = JobId.at(from.untilMillis() + 1, 0, 0);
    JobPage page =
        select(
            filter,
            range,
            new Scope.Retriable(from.after(), parameters.containsKey("status")),
            end,
            parameters,
            DEAD,
            JobStatus::isDead,
            caller);
    List<JobView> retries = new ArrayList<>();
    List<Skipped> skipped = new ArrayList<>();
    for (Job job : page.jobs()) {
      try {
        retries.add(views.accepted(retry(job, JobOptions.DEFAULTS)));
      } catch (ProblemException refused) {
        skipped.add(new Skipped(job.id().toString(), refused.detail()));
      } catch (StoreAccessException unreadable) {
        skipped.add(new Skipped(job.id().toString(), unreadable.fault().sentence()));
      }
    }
    return new Changes(
        retries, skipped, page.next() == null ? null : page.next() + "_" + from.untilMillis());
  }

  private RetryCursor firstCursor() {
    List<Job> newest = store.list(JobQuery.builder(1).build()).jobs();
    return new RetryCursor(
        null,
        newest.isEmpty() ? service.now().toEpochMilli() : newest.getFirst().id().epochMillis());
  }

  @PostMapping("/cancel")
  @Requires(AccessLevel.SUBMIT)
  @ResponseStatus(HttpStatus.ACCEPTED)
  Changes cancelAll(
      JobFilter filter,
      @Valid Range range,
      @RequestParam @Nullable JobId cursor,
      @RequestParam MultiValueMap<String, String> parameters,
      HttpEntity<byte[]> request,
      Caller caller)
      throws InterruptedException {
    refuseBody(request);
    requireFilter(filter, parameters);
    return cancel(
        select(
            filter,
            range,
            new Scope.Jobs(),
            cursor,
            parameters,
            UNFINISHED,
            status -> !status.isFinal(),
            caller));
  }

  @PostMapping("/{id}/run")
  @Requires(AccessLevel.SUBMIT)
  @ResponseStatus(HttpStatus.ACCEPTED)
  JobView runNow(@PathVariable JobId id) {
    Job job = find(id);
    if (!job.isWaiting()) {
      throw ProblemException.of(
          ProblemType.WRONG_STATE,
          "The job is %s. Only a waiting job can be run early.".formatted(job.status()));
    }
    service.runNow(id);
    return views.full(find(id));
  }

  @DeleteMapping("/{id}")
  @Requires(AccessLevel.SUBMIT)
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void delete(@PathVariable JobId id) {
    Optional<String> refusal = new Deletions(store, service).delete(find(id));
    if (refusal.isPresent()) {
      throw ProblemException.of(ProblemType.WRONG_STATE, refusal.get());
    }
  }

  @PostMapping("/{id}/release")
  @Requires(AccessLevel.SUBMIT)
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void release(@PathVariable JobId id) {
    Optional<String> refusal = new Releases(service).release(find(id));
    if (refusal.isPresent()) {
      throw ProblemException.of(ProblemType.WRONG_STATE, refusal.get());
    }
  }

  @PostMapping("/release")
  @Requires(AccessLevel.SUBMIT)
  Changes releaseAll(
      JobFilter filter,
      @Valid Range range,
      @RequestParam @Nullable JobId cursor,
      @RequestParam MultiValueMap<String, String> parameters,
      HttpEntity<byte[]> request,
      Caller caller) {
    refuseBody(request);
    JobPage page = selectFinished(filter, range, cursor, parameters, caller);
    return changes(page, new Releases(service).releaseAll(page.jobs()));
  }

  @PostMapping("/delete")
  @Requires(AccessLevel.SUBMIT)
  Changes deleteAll(
      JobFilter filter,
      @Valid Range range,
      @RequestParam @Nullable JobId cursor,
      @RequestParam MultiValueMap<String, String> parameters,
      HttpEntity<byte[]> request,
      Caller caller) {
    refuseBody(request);
    JobPage page = selectFinished(filter, range, cursor, parameters, caller);
    return changes(page, new Deletions(store, service).deleteSelected(page.jobs()));
  }

  private JobPage selectFinished(
      JobFilter filter,
      Range range,
      @Nullable JobId cursor,
      MultiValueMap<String, String> parameters,
      Caller caller) {
    requireFilter(filter, parameters);
    return select(
        filter, range, new Scope.Jobs(), cursor, parameters, FINISHED, JobStatus::isFinal, caller);
  }

  private Changes changes(JobPage page, Map<JobId, String> refusals) {
    List<JobView> items = new ArrayList<>();
    List<Skipped> skipped = new ArrayList<>();
    for (Job job : page.jobs().reversed()) {
      String refusal = refusals.get(job.id());
      if (refusal == null) {
        items.add(views.accepted(job));
      } else {
        skipped.add(new Skipped(job.id().toString(), refusal));
      }
    }
    return new Changes(items, skipped, Objects.toString(page.next(), null));
  }

  private Job find(JobId id) {
    return store.find(id).orElseThrow(() -> Parameters.jobNotFound(id.toString()));
  }

  /**
   * Rejects a request body. A filter in it would be ignored, so more jobs would change than
   * intended.
   */
  private static void refuseBody(HttpEntity<byte[]> request) {
    if (request.hasBody()) {
      throw ProblemException.of(
          ProblemType.INVALID_REQUEST,
          "This call takes no body. Put the filter in the query string.");
    }
  }

  private static void requireFilter(JobFilter filter, MultiValueMap<String, String> parameters) {
    // retrying=false matches nearly every job, so it does not count.
    if (Collections.disjoint(FILTERS, parameters.keySet())
        && !Objects.equals(filter.retrying(), true)) {
      throw Parameters.invalidParameter(
          "type", "or another filter is required, to prevent changing all jobs by mistake");
    }
  }

  private JobPage select(
      JobFilter filter,
      Range range,
      Scope scope,
      @Nullable JobId before,
      MultiValueMap<String, String> parameters,
      List<String> usualStatuses,
      Predicate<JobStatus> isAllowed,
      Caller caller) {
    for (var parameter : parameters.entrySet()) {
      if (parameter.getValue().stream().anyMatch(String::isBlank)) {
        throw Parameters.invalidParameter(parameter.getKey(), "must not be empty");
      }
    }
    MultiValueMap<String, String> all = new LinkedMultiValueMap<>(parameters);
    all.putIfAbsent("status", usualStatuses);
    int limit = Objects.requireNonNullElse(range.limit(), Parameters.MAX_LIMIT);
    JobQuery query =
        filter.toQuery(
            all,
            caller,
            names,
            range.submittedAfter(),
            range.submittedBefore(),
            before,
            limit,
            scope);
    if (!query.statuses().stream().allMatch(isAllowed)) {
      throw Parameters.invalidParameter(
          "status", "must be among " + Stream.of(JobStatus.values()).filter(isAllowed).toList());
    }
    return store.list(query);
  }

  private Changes cancel(JobPage page) throws InterruptedException {
    service.cancelAll(page.jobs().stream().map(Job::spec).toList(), "cancelled by the client");
    long deadline = System.nanoTime() + OUTCOME_LIMIT.toNanos();
    List<JobView> cancelled = new ArrayList<>();
    List<Skipped> skipped = new ArrayList<>();
    for (Job before : page.jobs().reversed()) {
      Job job =
          service.await(before.id(), Duration.ofNanos(deadline - System.nanoTime())).orElse(before);
      if (job.status().isFinal() && job.status() != JobStatus.CANCELLED) {
        skipped.add(
            new Skipped(
                job.id().toString(), "The job had already finished as " + job.status() + "."));
      } else {
        cancelled.add(views.accepted(job));
      }
    }
    return new Changes(cancelled, skipped, Objects.toString(page.next(), null));
  }

  private Job retry(Job dead, JobOptions changes) {
    try {
      return Submissions.accepted(
          new Retries(store, service).retry(dead, changes), dead.spec().payload());
    } catch (Retries.NotRetriedException refused) {
      throw ProblemException.of(ProblemType.NOT_RETRIED, String.valueOf(refused.getMessage()));
    }
  }
}
