package io.grapevine.starter.handlers;

import static io.grapevine.starter.handlers.ClientViews.internal;

import io.grapevine.client.BatchItemResult;
import io.grapevine.client.JobBuilder;
import io.grapevine.client.JobClient;
import io.grapevine.client.JobId;
import io.grapevine.client.JobInfo;
import io.grapevine.client.JobInterceptor;
import io.grapevine.client.JobRejectedException;
import io.grapevine.client.JobRejectedException.Reason;
import io.grapevine.client.JobResult;
import io.grapevine.client.JobSelection;
import io.grapevine.client.JobStoreException;
import io.grapevine.client.ScheduleInfo;
import io.grapevine.coordination.BulkSubmission;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.coordination.peer.PeerCoordination;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.coordination.schedule.Recurrence;
import io.grapevine.coordination.schedule.Schedule;
import io.grapevine.coordination.schedule.ScheduleService;
import io.grapevine.coordination.store.Deletions;
import io.grapevine.coordination.store.JobPage;
import io.grapevine.coordination.store.JobQuery;
import io.grapevine.coordination.store.Releases;
import io.grapevine.coordination.store.Retries;
import io.grapevine.coordination.tree.Child;
import io.grapevine.coordination.tree.ChildList;
import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobOptions;
import io.grapevine.job.ListTypes;
import io.grapevine.job.WorkType;
import io.grapevine.starter.payloads.PathModule;
import io.grapevine.starter.payloads.Payloads;
import io.grapevine.starter.settings.JobProperties;
import io.grapevine.starter.transactions.JobTransactions;
import io.grapevine.starter.transactions.JobTransactions.Change;
import io.grapevine.starter.transactions.JobTransactions.Operation;
import io.grapevine.work.runner.HandlerCatalog;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;
import org.springframework.util.Assert;

/** The {@link JobClient} that calls the peer of this process directly. */
public final class PeerJobClient implements JobClient, SmartLifecycle {

  private static final int ATTEMPTS = 10;
  private static final Duration FIRST_DELAY = Duration.ofSeconds(20);

  private final Supplier<Parts> parts;
  private final String name;
  private final JobResults results;
  private final ClientSchedules schedules;

  /** The client's dependencies. */
  public record Parts(
      PeerCoordination coordination,
      Queues queues,
      ScheduleService schedules,
      JobTransactions transactions,
      Payloads payloads,
      HandlerCatalog handlers,
      JobProperties limits,
      List<JobInterceptor> interceptors) {}

  /**
   * Creates a client.
   *
   * @param parts a supplier of the dependencies, which are resolved on first use. The peer depends
   *     on its handlers, so a handler that submits jobs would otherwise be part of a dependency
   *     cycle
   * @param beforeWaiting a callback that runs before the application waits for a result
   * @param name the client name under which jobs are submitted
   */
  public PeerJobClient(Supplier<Parts> parts, Runnable beforeWaiting, String name) {
    this.parts = parts;
    this.results = new JobResults(this, parts, beforeWaiting);
    this.schedules = new ClientSchedules(this, parts, name);
    this.name = name;
  }

  @Override
  public PeerJobBuilder job(String type, @Nullable Object payload) {
    PathModule.Written paths = new PathModule.Written();
    return builder(type, payload instanceof Content content ? content : write(type, payload, paths))
        .readFrom(payload, paths);
  }

  @Override
  public JobBuilder batch(String type, Iterable<?> payloads) {
    List<Child> items = new ArrayList<>();
    payloads.forEach(
        it ->
            items.add(
                new Child(
                    new WorkType(type),
                    write(type, it, new PathModule.Written()),
                    JobOptions.DEFAULTS)));
    if (items.stream().anyMatch(item -> !item.payload().files().isEmpty())) {
      return builder(type, ChildList.of(items));
    }
    ByteArrayOutputStream lines = new ByteArrayOutputStream();
    for (Child item : items) {
      lines.writeBytes(item.payload().bytes().array());
      lines.write('\n');
    }
    return builder(type, Content.of(ListTypes.ITEMS, lines.toByteArray()));
  }

  @Override
  public JobBuilder pipe(JobId source, String type) {
    return builder(type, JobRequest.PENDING_PAYLOAD).payloadFrom(internal(source));
  }

  private Content write(String type, @Nullable Object payload, PathModule.Written paths) {
    Payloads json = parts.get().payloads();
    Content written = json.write(payload, paths);
    if (parts.get().handlers().handler(new WorkType(type)).orElse(null)
            instanceof MethodHandler method
        && method.payloadType() != null) {
      json.requireWhole(payload, method.payloadType());
    }
    return written;
  }

  public String name() {
    return name;
  }

  List<JobInterceptor> interceptors() {
    return parts.get().interceptors();
  }

  private PeerJobBuilder builder(String type, Content payload) {
    return new PeerJobBuilder(
        this, new JobRequest(new WorkType(type), payload, generalDefaults(), name, null));
  }

  JobOptions declaredOptions(WorkType type) {
    return parts.get().handlers().defaults(type);
  }

  private JobOptions generalDefaults() {
    return JobOptions.builder()
        .maxAttempts(Math.min(ATTEMPTS, parts.get().limits().maxAttempts()))
        .backoff(new BackoffPolicy(FIRST_DELAY, BackoffPolicy.MAX_DEFAULT))
        .build();
  }

  PeerCoordination service() {
    return parts.get().coordination();
  }

  /** Calls the store, and translates its internal exception to {@link JobStoreException}. */
  static <T> T callStore(Supplier<T> store) {
    try {
      return store.get();
    } catch (StoreAccessException failed) {
      throw new JobStoreException(failed);
    }
  }

  static void updateStore(Runnable store) {
    try {
      store.run();
    } catch (StoreAccessException failed) {
      throw new JobStoreException(failed);
    }
  }

  /** Returns the support for transactions if the caller is in one that submissions join. */
  Optional<JobTransactions> transaction() {
    return Optional.of(parts.get().transactions()).filter(JobTransactions::isInTransaction);
  }

  JobId submit(JobRequest request) {
    return accepted(callStore(() -> parts.get().transactions().submit(request)));
  }

  @Override
  public List<JobId> submitAll(List<JobBuilder> jobs) {
    List<JobRequest> requests =
        jobs.stream().map(job -> ((PeerJobBuilder) job).intercepted()).toList();
    Assert.isTrue(
        requests.size() <= BulkSubmission.MAX_JOBS
            && requests.stream().allMatch(it -> it.idempotencyKey() == null && !it.isBatch()),
        "submitAll accepts at most 1000 jobs, and none of them may be a batch or have an"
            + " idempotency key.");
    if (requests.isEmpty() || transaction().isPresent()) {
      return requests.stream().map(this::submit).toList();
    }
    requests.forEach(parts.get().transactions()::prepareImmediateSubmission);
    return switch (callStore(() -> service().submitAll(requests))) {
      case BulkSubmission.Accepted(List<Job> all, var _) ->
          all.stream().map(job -> ClientViews.id(job.id())).toList();
      case BulkSubmission.Refused refused -> List.of(accepted(refused.reason()));
    };
  }

  /**
   * Returns the job id from a successful submission.
   *
   * @throws JobRejectedException if the submission was rejected
   */
  static JobId accepted(Submission answer) {
    return switch (answer) {
      case Submission.Accepted(Job job) -> ClientViews.id(job.id());
      case Submission.Repeated(Job job) -> ClientViews.id(job.id());
      case Submission.KeyConflict(var job) ->
          throw new JobRejectedException(
              Reason.KEY_CONFLICT,
              "Job %s used this idempotency key for a different request. Use a new key."
                  .formatted(job),
              null);
      case Submission.InvalidPayload(List<PayloadError> errors) ->
          throw new JobRejectedException(Reason.INVALID, describe(errors), null);
      case Submission.OutOfRange(String field, String detail) ->
          throw new JobRejectedException(Reason.INVALID, field + " " + detail, null);
      case Submission.TooLarge(String detail) ->
          throw new JobRejectedException(Reason.INVALID, detail, null);
      case Submission.QueueFull(Duration delay) ->
          throw new JobRejectedException(
              Reason.OVERLOADED,
              "The queue is full. Retry later, add workers, or raise grapevine.jobs.max-waiting and"
                  + " max-waiting-size.",
              delay);
      case Submission.OverQuota(String detail, Duration delay) ->
          throw new JobRejectedException(Reason.OVERLOADED, detail, delay);
      case Submission.StorageUnavailable(var fault, Duration delay) ->
          throw new JobRejectedException(
              Reason.UNAVAILABLE,
              fault.sentence()
                  + " The job may not have been stored. Submit it again; an idempotency key"
                  + " prevents a duplicate.",
              delay);
      case Submission.NotAccepting(String detail, Duration delay) ->
          throw new JobRejectedException(Reason.UNAVAILABLE, detail, delay);
    };
  }

  private static String describe(List<PayloadError> errors) {
    return errors.stream()
        .map(error -> "payload" + error.pointer() + ": " + error.detail())
        .collect(Collectors.joining("; ", "The payload does not match its schema. ", ""));
  }

  @Override
  public Optional<JobInfo> find(JobId id) {
    return stored(id).map(this::view);
  }

  JobInfo view(Job job) {
    return ClientViews.job(job, service().names());
  }

  Optional<Job> stored(JobId id) {
    awaitArrival(id);
    return callStore(() -> service().store().find(internal(id)));
  }

  void requireCommitted(JobId id, String action) {
    if (parts.get().transactions().awaitsCommitOfCaller(internal(id))) {
      throw new IllegalStateException(
          "Job %s is not available until this transaction has ended. %s afterwards, as in a @TransactionalEventListener."
              .formatted(id, action));
    }
  }

  void awaitArrival(JobId id) {
    parts.get().transactions().awaitArrival(internal(id));
  }

  @Override
  public List<BatchItemResult> items(JobId batch) {
    return results.items(batch);
  }

  @Override
  public CompletableFuture<JobResult> result(JobId id) {
    return results.result(id);
  }

  static NoSuchElementException unknown(JobId id) {
    return new NoSuchElementException(
        "The store has no job %s. It was rolled back or deleted, or is in another store."
            .formatted(id));
  }

  @Override
  public JobResult await(JobId id, Duration limit) throws InterruptedException, TimeoutException {
    return results.await(id, limit);
  }

  @Override
  public boolean cancel(JobId id) {
    requireCommitted(id, "Cancel it");
    Optional<JobTransactions> transaction = transaction();
    if (transaction.isEmpty()) {
      return cancelNow(id);
    }
    boolean isUnfinished = stored(id).filter(job -> !job.status().isFinal()).isPresent();
    Runnable action = isUnfinished ? () -> cancelNow(id) : () -> {};
    // Defer even a call without effect, so that the conflict with a unique key does not depend on
    // timing.
    transaction.get().defer(new Change(Operation.CANCEL_JOB, id.toString(), action));
    return isUnfinished;
  }

  private boolean cancelNow(JobId id) {
    awaitArrival(id);
    return callStore(() -> service().cancel(internal(id), "cancelled by the client"))
        .filter(answer -> !answer.tooLate())
        .isPresent();
  }

  int cancelAll(List<Job> jobs) {
    updateStore(
        () ->
            service().cancelAll(jobs.stream().map(Job::spec).toList(), "cancelled by the client"));
    return jobs.size();
  }

  @Override
  public boolean runNow(JobId id) {
    boolean isWaiting = stored(id).filter(Job::isWaiting).isPresent();
    if (isWaiting) {
      updateStore(() -> service().runNow(internal(id)));
    }
    return isWaiting;
  }

  @Override
  public boolean release(JobId id) {
    return changeIfStored(id, job -> new Releases(service()).release(job));
  }

  int releaseSelected(List<Job> jobs) {
    return jobs.size() - callStore(() -> new Releases(service()).releaseAll(jobs)).size();
  }

  @Override
  public boolean delete(JobId id) {
    return changeIfStored(id, job -> deletions().delete(job));
  }

  /** Applies a change that returns its refusal, if any. Returns false if there is no such job. */
  private boolean changeIfStored(JobId id, Function<Job, Optional<String>> change) {
    Job job = stored(id).orElse(null);
    Optional<String> refusal = job == null ? Optional.empty() : callStore(() -> change.apply(job));
    if (refusal.isPresent()) {
      throw new IllegalStateException(refusal.get());
    }
    return job != null;
  }

  int deleteSelected(List<Job> jobs) {
    return jobs.size() - callStore(() -> deletions().deleteSelected(jobs)).size();
  }

  private Deletions deletions() {
    return new Deletions(service().store(), service());
  }

  @Override
  public JobSelection select() {
    return new PeerJobSelection(this, name);
  }

  JobPage list(JobQuery query) {
    parts.get().transactions().awaitArrivals();
    return callStore(() -> service().store().list(query));
  }

  @Override
  public JobId retry(JobId id) {
    Job dead = stored(id).orElseThrow(() -> unknown(id));
    try {
      return accepted(new Retries(service().store(), service()).retry(dead, JobOptions.DEFAULTS));
    } catch (Retries.NotRetriedException refused) {
      throw new JobRejectedException(Reason.INVALID, String.valueOf(refused.getMessage()), null);
    } catch (StoreAccessException failed) {
      throw new JobStoreException(failed);
    }
  }

  // Queues and schedules

  private Queues queues() {
    return parts.get().queues();
  }

  @Override
  public void pause(String type) {
    updateStore(() -> queues().setPaused(new WorkType(type), true));
  }

  @Override
  public void resume(String type) {
    updateStore(() -> queues().setPaused(new WorkType(type), false));
  }

  @Override
  public void limitRate(String type, int attempts, Duration period) {
    updateStore(() -> queues().setRateLimit(new WorkType(type), new Queues.Rate(attempts, period)));
  }

  @Override
  public void removeRateLimit(String type) {
    updateStore(() -> queues().setRateLimit(new WorkType(type), null));
  }

  public void schedule(
      String schedule, Recurrence recurrence, JobRequest job, Schedule.Origin origin) {
    schedules.put(schedule, recurrence, job, origin);
  }

  public boolean isOwn(Schedule schedule) {
    return schedule.id().client().equals(name);
  }

  public Optional<Schedule> findSchedule(String schedule) {
    return schedules.findSchedule(schedule);
  }

  @Override
  public List<ScheduleInfo> schedules() {
    return schedules.schedules();
  }

  @Override
  public void setSchedulePaused(String schedule, boolean paused) {
    schedules.setSchedulePaused(schedule, paused);
  }

  @Override
  public Optional<JobId> runSchedule(String schedule) {
    return schedules.runSchedule(schedule);
  }

  @Override
  public void deleteSchedule(String schedule) {
    schedules.deleteSchedule(schedule);
  }

  // Lifecycle

  @Override
  public void start() {}

  /**
   * Completes the futures still pending after the drain, so that they do not delay the web server's
   * shutdown.
   */
  @Override
  public void stop() {
    results.stop();
  }

  @Override
  public boolean isRunning() {
    return !results.isStopped();
  }

  /** Stops directly after {@code PeerDrain}. */
  @Override
  public int getPhase() {
    return DEFAULT_PHASE - 1;
  }

  @Override
  public boolean isPauseable() {
    return false;
  }
}
