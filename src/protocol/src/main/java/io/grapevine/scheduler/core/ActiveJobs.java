package io.grapevine.scheduler.core;

import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.job.Outcome;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.scheduler.Effects;
import io.grapevine.scheduler.Grant;
import io.grapevine.scheduler.SchedulerConfig;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent.CancelRequested;
import io.grapevine.scheduler.attempt.JobAttempts;
import io.grapevine.scheduler.dispatch.Backlog;
import io.grapevine.scheduler.market.Market;
import io.grapevine.scheduler.market.WaitingJob;
import io.grapevine.scheduler.market.WorkerRegistry;
import io.grapevine.scheduler.queue.FairQueue;
import io.grapevine.scheduler.queue.JobQueue;
import io.grapevine.scheduler.queue.KindQueue;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The jobs in memory, with their timers and their places in the queue. Each change of a job goes
 * through {@link #step}, so an exception in its state machine fails that job and no other.
 *
 * <p>A job that loses its worker stays here while it waits for another, and is returned to the
 * store after {@link #MAX_IDLE_CLAIM} or for the duration of its backoff.
 */
public final class ActiveJobs {
  /**
   * How long a job stays in memory while waiting for a slot, before it is returned to the store.
   */
  public static final Duration MAX_IDLE_CLAIM = Duration.ofSeconds(3);

  /**
   * The maximum time until a job that was returned to the store during a backoff can be claimed
   * again. This ensures that a worker which is new or has left quarantine gets it within a minute.
   */
  public static final Duration MAX_BACKOFF = Duration.ofSeconds(45);

  /** The jobs whose histories have to be read again. */
  final JobRecovery recovery = new JobRecovery();

  private final SchedulerConfig config;
  private final Market market;
  private final JobQueue queue;
  private final FairQueue fairQueue;
  private final Backlog backlog;
  private final Effects effects;
  private final Runnable onChange;
  private final Deadlines<JobId> deadlines = new Deadlines<>();

  /** For each job without a worker, the time at which it should be returned to the store. */
  private final Deadlines<JobId> idleClaims = new Deadlines<>();

  private final Map<JobId, JobAttempts> jobs = new LinkedHashMap<>();

  /**
   * The cancellation of each job whose outcome is not durable yet. If the job is suspended before
   * then, it is cancelled again when it resumes.
   */
  final Map<JobId, CancelRequested> cancellations = new LinkedHashMap<>();

  /**
   * The outcomes of suspended jobs, whose writes may have succeeded. They are retained because the
   * history stores a receipt without its signature, which is needed to publish the outcome.
   */
  final Map<JobId, Outcome> unpublished = new LinkedHashMap<>();

  /** Whether this requester's lease holds. */
  boolean owned = true;

  boolean draining;

  /**
   * @param onChange requests a pass of the {@code Dispatcher}
   */
  ActiveJobs(
      SchedulerConfig config,
      Market market,
      JobQueue queue,
      Backlog backlog,
      Effects effects,
      Runnable onChange) {
    this.config = config;
    this.market = market;
    this.queue = queue;
    this.fairQueue = queue.fairQueue();
    this.backlog = backlog;
    this.effects = effects;
    this.onChange = onChange;
  }

  Optional<JobAttempts> find(JobId id) {
    return Optional.ofNullable(jobs.get(id));
  }

  /** Returns a copy, so that the caller may change the jobs. */
  List<JobAttempts> all() {
    return List.copyOf(jobs.values());
  }

  Stream<Optional<Instant>> nextDeadlines() {
    return Stream.of(deadlines.earliest(), idleClaims.earliest(), recovery.nextDeadline());
  }

  /**
   * Whether jobs are still awarded. A draining requester with a durable store leaves its waiting
   * jobs in the store instead.
   */
  boolean awardsJobs() {
    return !draining || !config.durable();
  }

  /**
   * @param dueAt when the job's timeout began
   */
  JobAttempts addJob(JobSpec spec, Instant dueAt) {
    JobAttempts job = new JobAttempts(spec, dueAt, config, market, effects, () -> concluded(spec));
    jobs.put(spec.id(), job);
    return job;
  }

  /** Puts a job into the queue if it needs a slot, and sets its timer. */
  private void await(JobAttempts job) {
    JobId id = job.spec.id();
    boolean wantsSlot = job.wantsSlot();
    if (!wantsSlot) {
      fairQueue.remove(id);
    } else {
      queue.await(
          id, KindQueue.of(job.spec, job.next.backingOff(effects.now()), job.next.isLastRetry()));
    }
    deadlines.set(id, job.nextDeadline());
    setIdle(job, !job.hasWorker() && !job.isOver());
    // A dispatch pass examines every known worker, so skip it if the job merely keeps its slot.
    if (wantsSlot || !job.hasWorker()) {
      onChange.run();
    }
  }

  /**
   * Records whether a job has no worker, and starts or cancels the timer that returns it to the
   * store.
   */
  private void setIdle(JobAttempts job, boolean isIdle) {
    JobId id = job.spec.id();
    if (isIdle) {
      queue.stop(id);
    }
    if (isIdle != idleClaims.has(id)) {
      idleClaims.set(id, Optional.of(effects.now().plus(MAX_IDLE_CLAIM)).filter(_ -> isIdle));
    }
  }

  /**
   * Moves a job that has not started in time back to the store. A job in backoff stays in memory
   * while a worker is present and memory is plentiful, because the store cannot apply a backoff per
   * worker.
   */
  private void idleClaimExpired(JobAttempts job) {
    boolean stays =
        (job.next.backoffLeft(effects.now()).isPositive() || job.next.awaitsOtherSchema())
            && !job.next.awaitsSpace()
            && job.next.isAnyWorkerPresent(effects.now())
            && queue.isLessThanHalfFull();
    if (!stays) {
      giveBack(job);
    }
  }

  private void giveBack(JobAttempts job) {
    Duration backoff = min(job.next.backoffLeft(effects.now()), MAX_BACKOFF);
    job.writeAhead.giveBack(backoff);
    if (!backoff.isPositive()) {
      job.writeAhead.inOrder(() -> backlog.added(job.spec));
    }
  }

  void stored(JobId id, long write) {
    effects.answered(id);
    step(id, "the actions that followed a write", job -> job.writeAhead.stored(write));
  }

  void storeFailed(JobId id) {
    effects.answered(id);
    if (jobs.containsKey(id)) {
      suspend(job(id).spec);
    }
  }

  /** Undoes an award by reloading the job from the store, as after a failed write. */
  void awardRefused(JobId id) {
    effects.answered(id);
    if (jobs.containsKey(id)) {
      market.startBudgets().refused(job(id).spec);
      suspend(job(id).spec);
      recovery.add(id, JobRecovery.Reason.REFUSED, effects.now());
    }
  }

  void cancel(CancelRequested request) {
    JobId id = request.job();
    if (jobs.containsKey(id)) {
      cancellations.putIfAbsent(id, request);
      step(id, "its cancellation", this::cancelAgain);
    } else if (recovery.has(id)) {
      cancellations.putIfAbsent(id, request);
    }
  }

  /** Applies a pending cancellation, if any, to a job that has become active. */
  void cancelAgain(JobAttempts job) {
    Optional.ofNullable(cancellations.get(job.spec.id()))
        .ifPresent(request -> job.cancel(request.reason()));
  }

  void deadlineReached() {
    for (JobId id : deadlines.due(effects.now())) {
      step(id, "its deadline", JobAttempts::deadlineReached);
    }
    for (JobId id : idleClaims.due(effects.now())) {
      step(id, "its return to the store", this::idleClaimExpired);
    }
    Set<JobId> unread = recovery.beginRead(effects.now(), id -> owned && !effects.isWriting(id));
    if (!unread.isEmpty()) {
      effects.add(new SchedulerEffect.ReadHistories(unread));
    }
  }

  /**
   * Applies a change to one job, and then updates its place in the queue and its timer. An
   * exception fails this job only; {@code on} describes the operation for the log.
   */
  void step(JobId id, String on, Consumer<JobAttempts> change) {
    JobAttempts job = jobs.get(id);
    if (job == null) {
      return;
    }
    try {
      requireSoundPayload(job);
      job.allowForPause();
      change.accept(job);
    } catch (RuntimeException defect) {
      fault(id, on, defect);
    }
    if (jobs.containsKey(id)) {
      await(job(id));
      leaveIfDraining(id);
    }
  }

  /**
   * Throws if the stored payload is corrupt. The broken transfer is then not the worker's fault,
   * and a fail-over would not help.
   */
  private static void requireSoundPayload(JobAttempts job) {
    if (job.spec.payload().isDamaged() && !job.isOver()) {
      throw new UncheckedIOException(new DamagedDataException("the payload is damaged"));
    }
  }

  void fault(JobId id, String on, RuntimeException defect) {
    if (jobs.containsKey(id)) {
      abort(id, on, defect);
    }
  }

  /**
   * Removes a job from memory after an exception. The job is failed once its history has been
   * reloaded.
   */
  void abort(JobId id, String on, RuntimeException defect) {

    remove(id);
    effects.add(new SchedulerEffect.Faulted(id, on, defect));
    boolean isDamaged = DamagedDataException.isCauseOf(defect);
    recovery.add(
        id, isDamaged ? JobRecovery.Reason.DAMAGED : JobRecovery.Reason.FAULTED, effects.now());
  }

  void drain() {
    draining = true;
    List.copyOf(jobs.keySet()).forEach(this::leaveIfDraining);
  }

  /**
   * While draining, returns a job without a worker to the store, where it waits for a restart or
   * another requester.
   */
  private void leaveIfDraining(JobId id) {
    JobAttempts job = jobs.get(id);
    if (draining && config.durable() && job != null && !job.hasWorker() && !job.isOver()) {
      giveBack(job);
      await(job);
    }
  }

  void loseOwnership() {
    owned = false;
    suspendAll(_ -> true);
  }

  void suspendAll(Predicate<JobSpec> isAffected) {
    jobs.values().stream().map(job -> job.spec).filter(isAffected).toList().forEach(this::suspend);
  }

  /** Suspends a job until its history can be read. Its workers continue. */
  private void suspend(JobSpec spec) {
    effects.add(new SchedulerEffect.Detach(spec.id()));
    job(spec.id()).writeAhead.outcome().ifPresent(outcome -> unpublished.put(spec.id(), outcome));
    finish(spec);
    recovery.add(spec.id(), JobRecovery.Reason.SUSPENDED, effects.now());
  }

  void remove(JobId id) {
    JobAttempts job = jobs.remove(id);
    if (job != null) {
      job.detach();
    }
    fairQueue.remove(id);
    deadlines.set(id, Optional.empty());
    idleClaims.set(id, Optional.empty());
  }

  /** Called when a job's outcome is durable, or the job has been returned to the store. */
  private void concluded(JobSpec spec) {
    cancellations.remove(spec.id());
    finish(spec);
  }

  /** Removes a job that has ended or has been returned to the store. */
  private void finish(JobSpec spec) {
    market.registry(Kind.of(spec)).throttle().left(spec.id(), effects.now());
    remove(spec.id());
    leaveQueue(spec.id());
  }

  void leaveQueue(JobId id) {
    queue.leave(id);
    onChange.run();
  }

  JobAttempts job(JobId id) {
    return Objects.requireNonNull(jobs.get(id));
  }

  WaitingJob waiting(JobId id) {
    return jobs.containsKey(id) ? job(id).next : backlog.named(id);
  }

  void award(JobId id, Grant grant) {
    queue.start(id);
    WorkerRegistry registry = market.registry(Kind.of(job(id).spec));
    step(id, "its award", job -> job.award(grant));
    if (!jobs.containsKey(id)) {
      registry.release(
          grant, effects.now()); // The job was aborted because of a bug or corrupt data.
    }
  }
}
