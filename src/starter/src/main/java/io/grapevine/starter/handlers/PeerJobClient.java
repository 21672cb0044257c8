package io.grapevine.starter.handlers;

import static io.grapevine.starter.handlers.ClientViews.internal;

import io.grapevine.client.BatchItemResult;
import io.grapevine.client.JobBuilder;
import io.grapevine.client.JobClient;
import io.grapevine.client.JobFailedException;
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
import io.grapevine.coordination.store.FailedPart;
import io.grapevine.coordination.store.JobPage;
import io.grapevine.coordination.store.JobQuery;
import io.grapevine.coordination.store.Releases;
import io.grapevine.coordination.store.Retries;
import io.grapevine.coordination.tree.Child;
import io.grapevine.coordination.tree.ChildList;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobOptions;
import io.grapevine.job.ListTypes;
import io.grapevine.job.Outcome;
import io.grapevine.job.WorkType;
import io.grapevine.starter.payloads.PathModule;
import io.grapevine.starter.payloads.Payloads;
import io.grapevine.starter.settings.JobProperties;
import io.grapevine.starter.transactions.JobTransactions;
import io.grapevine.starter.transactions.JobTransactions.Change;
import io.grapevine.starter.transactions.JobTransactions.Operation;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.runner.CurrentJob;
import io.grapevine.work.runner.HandlerCatalog;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;
import org.springframework.dao.DataAccessException;
import org.springframework.util.Assert;

/** The {@link JobClient} that calls the peer of this process directly. */
public final class PeerJobClient implements JobClient, SmartLifecycle {
  private static final int SCHEDULES_PER_PAGE = 100;

  /**
   * Runs store reads and the application's callbacks, which must stay off the peer's event loop.
   */
  private static final Executor VIRTUAL =
      task -> Thread.ofVirtual().name("grapevine-result").start(task);

  private static final int ATTEMPTS = 10;
  private static final Duration FIRST_DELAY = Duration.ofSeconds(20);

  private final Supplier<Parts> parts;
  private final Runnable beforeWaiting;
  private final String name;

  /** The completion checks for the result futures that are still pending. */
  private final Set<Runnable> pending = ConcurrentHashMap.newKeySet();

  private volatile boolean stopped;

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
    this.beforeWaiting = beforeWaiting;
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

  private PeerCoordination service() {
    return parts.get().coordination();
  }

  /** Calls the store, and translates its internal exception to {@link JobStoreException}. */
  private static <T> T callStore(Supplier<T> store) {
    try {
      return store.get();
    } catch (StoreAccessException failed) {
      throw new JobStoreException(failed);
    }
  }

  private static void updateStore(Runnable store) {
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

  /** Changes a schedule now, or after the commit of the caller's transaction. */
  private void change(Operation operation, String schedule, Runnable action) {
    transaction()
        .ifPresentOrElse(
            it -> it.defer(new Change(operation, schedule, action)), () -> updateStore(action));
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

  private Optional<Job> stored(JobId id) {
    awaitArrival(id);
    return callStore(() -> service().store().find(internal(id)));
  }

  private void requireCommitted(JobId id, String action) {
    if (parts.get().transactions().awaitsCommitOfCaller(internal(id))) {
      throw new IllegalStateException(
          "Job %s is not available until this transaction has ended. %s afterwards, as in a @TransactionalEventListener."
              .formatted(id, action));
    }
  }

  private void awaitArrival(JobId id) {
    parts.get().transactions().awaitArrival(internal(id));
  }

  @Override
  public List<BatchItemResult> items(JobId batch) {
    awaitArrival(batch);
    List<BatchItemResult> items = new ArrayList<>();
    List<JobTrees.Ended> page;
    do {
      page = callStore(() -> service().store().trees().endedAfter(internal(batch), items.size()));
      page.forEach(
          it -> items.add(new ClientViews.Item(it, () -> view(it.job(), it.result().get()))));
    } while (!page.isEmpty());
    // This check comes last, because a deletion between two pages would shorten the list.
    var _ =
        stored(batch)
            .filter(it -> it.spec().isBatch() || it.isParent())
            .orElseThrow(() -> unknown(batch));
    items.sort(Comparator.comparingInt(BatchItemResult::index));
    return items;
  }

  @Override
  public CompletableFuture<JobResult> result(JobId id) {
    if (CurrentJob.get()
            .filter(job -> job.handler().concurrency() == WorkHandler.FOUND_BY_WORKER)
            .isPresent()
        && service().store().find(internal(id)).filter(job -> job.status().isFinal()).isEmpty()) {
      throw new IllegalStateException(
          "This handler shares its slots, so waiting for another job could deadlock. Set"
              + " concurrency on its @JobHandler, or submit the next step with after or pipe.");
    }
    beforeWaiting.run();
    CompletableFuture<JobResult> future = new CompletableFuture<>();
    Runnable check = () -> completeIfFinished(id, future);
    // Register the watch before the first check, so that no outcome is missed in between.
    var watch = service().watchEnd(internal(id), () -> VIRTUAL.execute(check));
    pending.add(check);
    var _ =
        future.whenComplete(
            (_, _) -> {
              watch.close();
              pending.remove(check);
            });
    VIRTUAL.execute(check);
    return future;
  }

  private void completeIfFinished(JobId id, CompletableFuture<JobResult> future) {
    try {
      // A job is stored before it is deleted from the outbox, so the second lookup cannot miss it.
      Optional<Job> job = stored(id);
      if (job.isEmpty() && !isPending(id)) {
        job = Optional.of(stored(id).orElseThrow(() -> unknown(id)));
      }
      Outcome outcome = job.map(Job::outcome).orElse(null);
      if (outcome != null) {
        future.complete(resultOf(job.orElseThrow(), outcome));
      } else if (stopped) {
        throw new IllegalStateException(
            "The application stopped before job %s finished.".formatted(id));
      }
    } catch (JobStoreException | DataAccessException outage) {
      // The next poll tries again, unless the client has stopped.
      if (stopped) {
        future.completeExceptionally(outage);
      }
    } catch (RuntimeException failure) {
      future.completeExceptionally(failure);
    }
  }

  private boolean isPending(JobId id) {
    return parts.get().transactions().isPending(internal(id));
  }

  private JobResult resultOf(Job job, Outcome outcome) {
    if (!outcome.hasResult()) {
      throw new JobFailedException(
          view(job),
          callStore(() -> FailedPart.of(job, service().store()))
              .map(
                  part ->
                      "\n" + part.describe(service().names()) + "\n" + part.stackTrace().orElse(""))
              .orElse(""));
    }
    JobId id = ClientViews.id(job.id());
    Content content =
        callStore(() -> service().store().result(job.id())).orElseThrow(() -> unknown(id));
    return view(job.id(), content);
  }

  private JobResult view(io.grapevine.job.JobId job, Content result) {
    if (callStore(() -> service().store().files().isAnyGone(job, result))) {
      throw new NoSuchElementException(
          "Job %s succeeded, but one of its result files has since been deleted.".formatted(job));
    }
    return new ClientViews.Result(
        ClientViews.id(job),
        result,
        parts.get().payloads(),
        digests -> {
          var _ = service().store().files().recordDownload(job, name, digests);
        });
  }

  private static NoSuchElementException unknown(JobId id) {
    return new NoSuchElementException(
        "The store has no job %s. It was rolled back or deleted, or is in another store."
            .formatted(id));
  }

  @Override
  public JobResult await(JobId id, Duration limit) throws InterruptedException, TimeoutException {
    requireCommitted(id, "Wait for it");
    CompletableFuture<JobResult> future = result(id);
    try {
      return future.get(TimeUnit.NANOSECONDS.convert(limit), TimeUnit.NANOSECONDS);
    } catch (TimeoutException late) {
      // Check once more: with a short limit, the wait can time out before the first check, even
      // though the job has finished.
      completeIfFinished(id, future);
      if (!future.isDone()) {
        throw new TimeoutException(
            "Job %s did not finish within %s.%s".formatted(id, limit, hint(id)));
      }
      return completed(future);
    } catch (ExecutionException failed) {
      return completed(future);
    } finally {
      future.cancel(false);
    }
  }

  /**
   * Returns a hint if no worker offers the job's type. A misspelt type is the usual cause of a
   * timeout.
   */
  private String hint(JobId id) {
    return stored(id)
        .map(job -> job.spec().type())
        .filter(
            type ->
                service().workers().stream()
                    .noneMatch(one -> one.announcement().workTypes().contains(type)))
        .map(type -> " No worker offers the type " + type + ".")
        .orElse("");
  }

  private static JobResult completed(CompletableFuture<JobResult> future) {
    if (future.isCompletedExceptionally()) {
      // The exception was created on another thread, so give it the caller's stack trace.
      throw (RuntimeException) future.exceptionNow().fillInStackTrace();
    }
    return future.resultNow();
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

  private ScheduleService scheduling() {
    return parts.get().schedules();
  }

  public void schedule(
      String schedule, Recurrence recurrence, JobRequest job, Schedule.Origin origin) {
    if (transaction().isPresent()) {
      callStore(() -> scheduling().refusal(schedule, job)).ifPresent(PeerJobClient::accepted);
    }
    change(
        Operation.PUT_SCHEDULE,
        schedule,
        () -> {
          if (scheduling().put(schedule, recurrence, job, origin, null)
              instanceof ScheduleService.Refused(Submission reason)) {
            accepted(reason);
          }
        });
  }

  public boolean isOwn(Schedule schedule) {
    return schedule.id().client().equals(name);
  }

  public Optional<Schedule> findSchedule(String schedule) {
    return scheduling().find(new Schedule.Id(schedule, name));
  }

  private Schedule own(String schedule) {
    return findSchedule(schedule).orElseThrow(() -> unknownSchedule(schedule));
  }

  private boolean isStored(String schedule) {
    return callStore(() -> findSchedule(schedule)).isPresent();
  }

  private static NoSuchElementException unknownSchedule(String schedule) {
    return new NoSuchElementException("There is no schedule " + schedule + ".");
  }

  @Override
  public List<ScheduleInfo> schedules() {
    List<ScheduleInfo> all = new ArrayList<>();
    List<Schedule> page;
    do {
      // Read in pages, because a stored schedule includes its payload.
      var after = new Schedule.Id(all.isEmpty() ? "" : all.getLast().name(), name);
      page = callStore(() -> scheduling().list(name, after, SCHEDULES_PER_PAGE));
      page.forEach(it -> all.add(ClientViews.schedule(it)));
    } while (page.size() == SCHEDULES_PER_PAGE);
    return List.copyOf(all);
  }

  @Override
  public void setSchedulePaused(String schedule, boolean paused) {
    transaction()
        .ifPresent(
            open -> {
              if (!open.scheduleExistsAfterCommit(schedule).orElseGet(() -> isStored(schedule))) {
                throw unknownSchedule(schedule);
              }
            });
    change(Operation.PAUSE_SCHEDULE, schedule, () -> scheduling().setPaused(own(schedule), paused));
  }

  @Override
  public Optional<JobId> runSchedule(String schedule) {
    return callStore(() -> scheduling().run(own(schedule))).map(job -> ClientViews.id(job.id()));
  }

  @Override
  public void deleteSchedule(String schedule) {
    change(
        Operation.DELETE_SCHEDULE,
        schedule,
        () -> scheduling().delete(new Schedule.Id(schedule, name)));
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
    stopped = true;
    pending.forEach(Runnable::run);
  }

  @Override
  public boolean isRunning() {
    return !stopped;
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
