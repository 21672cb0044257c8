package io.grapevine.coordination.peer;

import io.grapevine.coordination.BulkSubmission;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.StoreFault;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.schedule.Schedule;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.coordination.store.NewJob;
import io.grapevine.coordination.tree.ChildPolicy;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.data.Blob;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Validates job requests, and passes each accepted job to the component that stores it: this peer,
 * an application transaction, or a schedule.
 *
 * <p>The checks run in a fixed order. First, the request must be valid. If its idempotency key is
 * already stored, the earlier result is returned, even if the queue has filled up since.
 * Predecessors and the callback are checked next. Quotas come last, so that a refused request does
 * not count against the rate limit. Thread-safe. Most methods block on the store.
 */
public final class Admission {
  private final PeerComponents components;
  private final JobStore store;
  private final RequestRules rules;
  private final Quotas quotas;
  private final JobIds ids;

  /** Stores an admitted job, and returns the result for the client. */
  @FunctionalInterface
  public interface Destination {
    Submission store(NewJob job);
  }

  Admission(PeerComponents components) {
    this.components = components;
    this.store = components.store();
    this.rules =
        new RequestRules(components.bounds(), components.catalog(), components.clock().wall());
    this.quotas =
        new Quotas(
            components.bounds().limits(),
            store.queue(),
            store.files(),
            store::diskSpace,
            store::overuseOf,
            components.clock());
    this.ids =
        new JobIds(components.network().self(), components.clock()::wallTime, components.random());
    store.highestId().ifPresent(ids::continueAfter);
  }

  /** Admits a job that this peer writes itself. */
  Submission admit(JobRequest request, Destination destination) {
    return admit(request, true, _ -> false, destination);
  }

  /**
   * Admits a job that is written in the application's own transaction.
   *
   * @param isPending tests whether a predecessor is about to be stored, but is not visible yet
   */
  public Submission admitInTransaction(
      JobRequest request, Predicate<JobId> isPending, Destination destination) {
    return admit(request, false, isPending, destination);
  }

  private Submission admit(
      JobRequest request,
      boolean needsWriter,
      Predicate<JobId> isPending,
      Destination destination) {
    Optional<JobRequest.Key> key = request.key();
    return rules
        .check(request)
        .or(() -> key.flatMap(it -> recall(it, request)))
        .or(() -> needsWriter ? overload() : Optional.empty())
        .or(() -> refusal(request, isPending))
        .or(() -> quotas.refusal(List.of(request)))
        .orElseGet(() -> store(request, key.orElse(null), isPending, destination));
  }

  private Submission store(
      JobRequest request,
      JobRequest.@Nullable Key key,
      Predicate<JobId> isPending,
      Destination destination) {
    Submission answer = destination.store(new NewJob(entry(jobFor(request)), key));
    return answer instanceof Submission.StorageUnavailable
        ? recheck(List.of(request), isPending).map(BulkSubmission.Refused::reason).orElse(answer)
        : answer;
  }

  /**
   * Checks the predecessors again after a failed write. The write also fails if one has been
   * deleted since the first check, and that is no fault of the store. This reads the rows, because
   * the cache learns of a deletion only after its commit.
   */
  private Optional<BulkSubmission.Refused> recheck(
      List<JobRequest> requests, Predicate<JobId> isPending) {
    try {
      Set<JobId> stored = RequestRules.validPredecessors(store, requests);
      return firstRefusal(
              requests,
              request ->
                  request.options().predecessors().stream()
                      .filter(id -> !stored.contains(id) && !isPending.test(id))
                      .findFirst()
                      .flatMap(id -> rules.invalidPredecessor(request, id)))
          .map(BulkSubmission.Refused.class::cast);
    } catch (StoreAccessException _) {
      return Optional.empty();
    }
  }

  /**
   * Admits all of these jobs, or none.
   *
   * @param destination stores the jobs, and returns empty if a concurrent call has already used the
   *     idempotency keys
   */
  BulkSubmission admitAll(
      List<JobRequest> requests, Function<List<NewJob>, Optional<BulkSubmission>> destination) {
    List<JobRequest.Key> keys = BulkKeys.of(requests);
    return firstRefusal(requests, rules::check)
        .or(() -> recall(keys, requests))
        .or(() -> overload().map(Admission::refusalOfAll))
        .or(() -> refusal(requests))
        .or(() -> quotas.refusal(requests).map(Admission::refusalOfAll))
        .or(
            () ->
                destination
                    .apply(newJobs(requests, keys))
                    .map(
                        answer ->
                            answer instanceof BulkSubmission.Refused refused
                                    && refused.reason() instanceof Submission.StorageUnavailable
                                ? recheck(requests, _ -> false).orElse(refused)
                                : answer))
        .or(() -> recall(keys, requests))
        .orElseGet(() -> refusalOfAll(Submitter.unavailable(StoreFault.UNAVAILABLE)));
  }

  private List<NewJob> newJobs(List<JobRequest> requests, List<JobRequest.Key> keys) {
    return IntStream.range(0, requests.size())
        .mapToObj(
            it -> new NewJob(entry(jobFor(requests.get(it))), keys.isEmpty() ? null : keys.get(it)))
        .toList();
  }

  /**
   * Validates the job template of a schedule. Returns the refusal, or empty if the job is valid.
   */
  Optional<Submission> refusalOfScheduled(JobRequest request) {
    return rules.check(request).or(() -> callbackRefusal(request));
  }

  /** See {@link CoordinationService#upload}. */
  Optional<Submission> upload(String client, Blob file) {
    Optional<Submission> refusal = rules.checkRole().or(() -> quotas.refusal(client, file));
    if (refusal.isEmpty()) {
      store.files().upload(client, file);
    }
    return refusal;
  }

  /** See {@link CoordinationService#refusalOfSize}. */
  Optional<Submission> refusalOfSize(long bytes) {
    return quotas.refusalOfSize(bytes);
  }

  /** Rejects new jobs while store writes lag by seconds, so that accepted jobs can still finish. */
  private Optional<Submission> overload() {
    return store.isBehind()
        ? Optional.of(Submitter.unavailable(StoreFault.SLOW))
        : Optional.empty();
  }

  private Optional<Submission> refusal(JobRequest request, Predicate<JobId> isPending) {
    if (request.options().labels().containsKey(Schedule.LABEL)
        && request.options().retryOf() == null) {
      return Optional.of(
          new Submission.OutOfRange(
              "labels/" + Schedule.LABEL,
              "is reserved for the jobs of schedules; use another name"));
    }
    return rules.checkPredecessors(store, request, isPending).or(() -> callbackRefusal(request));
  }

  private Optional<BulkSubmission> refusal(List<JobRequest> requests) {
    Set<JobId> checked = RequestRules.validPredecessors(store, requests);
    return firstRefusal(requests, request -> refusal(request, checked::contains));
  }

  private Optional<Submission> callbackRefusal(JobRequest request) {
    return Optional.ofNullable(request.options().callback())
        .flatMap(url -> components.callbacks().refusal(url, request.client()));
  }

  private static Optional<BulkSubmission> firstRefusal(
      List<JobRequest> requests, Function<JobRequest, Optional<Submission>> check) {
    for (int index = 0; index < requests.size(); index++) {
      Optional<Submission> reason = check.apply(requests.get(index));
      if (reason.isPresent()) {
        return Optional.of(new BulkSubmission.Refused(index, reason.get()));
      }
    }
    return Optional.empty();
  }

  private static BulkSubmission refusalOfAll(Submission reason) {
    return new BulkSubmission.Refused(0, reason);
  }

  /** Returns the earlier result for a stored idempotency key, or empty if the key is new. */
  public Optional<Submission> recall(JobRequest.Key key, JobRequest request) {
    return recall(key, id -> rules.spec(request, id));
  }

  Optional<Submission> recall(JobRequest.Key key, Function<JobId, JobSpec> request) {
    try {
      return store.recall(key, request);
    } catch (StoreAccessException unreadable) {
      return Optional.of(Submitter.unavailable(unreadable.fault()));
    }
  }

  private Optional<BulkSubmission> recall(List<JobRequest.Key> keys, List<JobRequest> requests) {
    List<Job> jobs = new ArrayList<>();
    for (JobRequest.Key key : keys) {
      // Idempotency keys expire after a day, but not all at once. If the first key is still stored
      // and a later one is missing, the original response cannot be rebuilt, so report a conflict.
      Optional<Submission> answer =
          recall(key, requests.get(jobs.size()))
              .or(
                  () ->
                      jobs.stream()
                          .findFirst()
                          .map(first -> new Submission.KeyConflict(first.id())));
      if (!(answer.orElse(null) instanceof Submission.Repeated(Job job))) {
        return answer.map(Admission::refusalOfAll);
      }
      jobs.add(job);
    }
    Set<Integer> all = IntStream.range(0, jobs.size()).boxed().collect(Collectors.toSet());
    return jobs.isEmpty() ? Optional.empty() : Optional.of(new BulkSubmission.Accepted(jobs, all));
  }

  /** Creates the job for a valid request and assigns it a new id. Does not store the job. */
  JobSpec jobFor(JobRequest request) {
    JobOptions traced =
        request.options().toBuilder().trace(components.tracing().current().orElse(null)).build();
    return jobWithOwnTrace(request.withOptions(traced));
  }

  /** Like {@link #jobFor}, but the job does not join the trace of the calling thread. */
  JobSpec jobWithOwnTrace(JobRequest request) {
    return rules.spec(rules.withDefaults(request, store.defaultsOf(request.type())), nextId());
  }

  JobId nextId() {
    return ids.next();
  }

  /** Creates the first entry of a job's history, timestamped with the current time. */
  public JobEvent.Submitted entry(JobSpec job) {
    return new JobEvent.Submitted(
        job.id(), components.clock().wallTime(), job, components.network().self());
  }

  /** Returns the admission policy for child jobs, whose parents have already been admitted. */
  ChildPolicy childPolicy(SchedulerDriver scheduler) {
    return new ChildAdmission(
        this,
        rules,
        components.catalog(),
        scheduler,
        components.bounds().limits().client().bytes());
  }
}
