package io.grapevine.scheduler.attempt;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.RepeatRules;
import io.grapevine.scheduler.market.KnownWorker;
import io.grapevine.scheduler.market.QuarantinePolicy;
import io.grapevine.scheduler.market.WaitingJob;
import io.grapevine.scheduler.market.WorkerRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * When, and at which workers, a job may have its next attempt. It follows from the earlier attempts
 * and from what is known of the workers. No worker gets all of a job's attempts if another worker
 * could try, even a busy one: see {@link QuarantinePolicy}.
 */
public final class NextAttempt implements WaitingJob {
  final RetryBackoff backoff = new RetryBackoff();
  final Mismatches mismatches;

  private final JobSpec spec;
  private final AttemptBudget attempts;
  private final WorkerRegistry registry;
  private final Supplier<Instant> deadline;

  NextAttempt(
      JobSpec spec, AttemptBudget attempts, WorkerRegistry registry, Supplier<Instant> deadline) {
    this.spec = spec;
    this.attempts = attempts;
    this.registry = registry;
    this.deadline = deadline;
    this.mismatches = new Mismatches(attempts, registry);
  }

  /**
   * Allows holding only on the job's first attempt. A held attempt whose worker is lost does not
   * count towards {@code maxAttempts}, so this allows at most one uncounted run.
   */
  @Override
  public boolean mayBeHeld() {
    return attempts.all().isEmpty() && RepeatRules.mayBeHeld(spec);
  }

  @Override
  public JobSpec spec() {
    return spec;
  }

  @Override
  public boolean suits(KnownWorker worker) {
    return worker.accepts(spec)
        && !mismatches.rulesOut(worker)
        && !backoff.rulesOut(worker.id())
        && !attempts.has(each -> each.isOpen() && each.worker.equals(worker.id()));
  }

  @Override
  public boolean mayStartAt(KnownWorker worker, Instant at) {
    return suits(worker)
        && at.isBefore(deadline.get())
        && !backoff.isBackingOff(worker.id(), at)
        && (attempts.onlyWorkerBeforeLastStart().filter(worker.id()::equals).isEmpty()
            || awaitedForLastAttempt(at).isEmpty());
  }

  /** See {@link QuarantinePolicy#awaitedForLastAttempt}. */
  public List<KnownWorker> awaitedForLastAttempt(Instant at) {
    return attempts
        .onlyWorkerBeforeLastStart()
        .map(
            failed ->
                registry
                    .quarantine()
                    .awaitedForLastAttempt(this, failed, attempts::hasLeftUnstarted, at))
        .orElse(List.of());
  }

  @Override
  public boolean isLastRetry() {
    return attempts.starts() > 0 && attempts.starts() == attempts.job().maxAttempts() - 1;
  }

  @Override
  public boolean hasTried(PeerId worker) {
    // After a failure, a worker that has only declined is a better choice than the one that failed.
    boolean hasFailed = attempts.last().filter(it -> it.end == AttemptEnd.WORK_FAILED).isPresent();
    return attempts.has(
        each -> each.worker.equals(worker) && !(hasFailed && each.end == AttemptEnd.DECLINED));
  }

  /**
   * Returns the workers that must not get this job now, for example because they recently failed or
   * declined it.
   */
  public Set<PeerId> backingOff(Instant now) {
    Set<PeerId> backingOff = new LinkedHashSet<>(backoff.backingOff(now));
    attempts.open().forEach(overdue -> backingOff.add(overdue.worker));
    if (!attempts.all().isEmpty()) {
      registry.workers().stream()
          .filter(mismatches::rulesOut)
          .forEach(it -> backingOff.add(it.id()));
    }
    if (!awaitedForLastAttempt(now).isEmpty()) {
      attempts.onlyWorkerBeforeLastStart().ifPresent(backingOff::add);
    }
    return backingOff;
  }

  /** The rate limit that this job is waiting for, if any. */
  public Optional<Refusal> limit(Instant at) {
    return limit().filter(met -> backoff.isBackingOff(met.worker(), at));
  }

  /** The rate limit that ended the latest attempt, if one did. */
  public Optional<Refusal> limit() {
    Attempt last = attempts.last().orElse(null);
    return last != null && last.failure != null && last.failure.code().isLimit()
        ? Optional.of(new Refusal(0, last.worker, RefusalReason.UNAVAILABLE, last.failure.detail()))
        : Optional.empty();
  }

  /**
   * Whether a worker has rejected the payload, but a worker with another schema may still accept
   * it.
   */
  public boolean awaitsOtherSchema() {
    return !attempts.has(Attempt::isOpen) && mismatches.pending().isPresent();
  }

  boolean mayAnyoneStart(Instant now) {
    return !backoff.isBackingOff(now)
        && registry.workers().stream()
            .anyMatch(worker -> worker.isPresent(now) && mayStartAt(worker, now));
  }

  /**
   * Returns the remaining backoff of a job without a worker, during which it avoids the workers on
   * which it failed; zero if it may start on any worker.
   */
  public Duration backoffLeft(Instant now) {
    Duration left =
        backoff
            .end(now)
            .map(end -> Duration.between(now, min(end, deadline.get())))
            .orElse(Duration.ZERO);
    return awaitedForLastAttempt(now).isEmpty()
        ? left
        : max(
            left,
            min(
                QuarantinePolicy.LAST_ATTEMPT_DELAY,
                Duration.between(now, deadline.get()).dividedBy(2)));
  }

  public void endBackoffs() {
    backoff.endBackoffs();
  }

  /**
   * Whether the last result was discarded for lack of disk space. The job then returns to the
   * store, which decides which of the split jobs competing for space continues.
   */
  public boolean awaitsSpace() {
    return attempts
        .last()
        .filter(it -> it.failure != null && it.failure.code() == FailureCode.DEFERRED_FOR_SPACE)
        .filter(it -> it.end == AttemptEnd.HANDED_BACK)
        .isPresent();
  }

  /** Whether a worker that accepts the job has been active recently. */
  public boolean isAnyWorkerPresent(Instant now) {
    return registry.workers().stream()
        .anyMatch(worker -> worker.isPresent(now) && worker.accepts(spec));
  }
}
