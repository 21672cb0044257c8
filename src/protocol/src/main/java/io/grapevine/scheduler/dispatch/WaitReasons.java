package io.grapevine.scheduler.dispatch;

import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.job.Refusal;
import io.grapevine.job.StartBudget;
import io.grapevine.job.WaitReason;
import io.grapevine.job.WaitReason.AwaitedWorker;
import io.grapevine.job.WaitReason.Cause;
import io.grapevine.job.selection.Requirements;
import io.grapevine.scheduler.attempt.NextAttempt;
import io.grapevine.scheduler.market.KnownWorker;
import io.grapevine.scheduler.market.Market;
import io.grapevine.scheduler.market.WaitingJob;
import io.grapevine.scheduler.market.WorkerRegistry;
import io.grapevine.scheduler.queue.JobQueue;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;

/**
 * Explains to clients why a job has no worker yet. It only reads the state of the {@link Market},
 * and no award depends on it.
 */
public record WaitReasons(Market market, OfferPlanner offers, JobQueue queue) {
  /** How long a worker counts as working after its last observed activity. */
  private static final Duration AT_WORK = Duration.ofMinutes(1);

  /** Returns why an in-memory job without a worker is waiting. */
  public WaitReason of(NextAttempt job, Instant now) {
    JobId id = job.spec().id();
    // A rate limit that this job hit itself takes precedence over limits that block all jobs of its
    // kind.
    List<Refusal> limits =
        job.limit(now)
            .map(List::of)
            .orElseGet(
                () -> queue.fairQueue().has(id) ? market.limits(job.spec(), now) : List.of());
    if (!limits.isEmpty()) {
      return throttled(job.spec(), limits, now);
    }
    WaitReason reason = inQueue(id, job, now);
    List<KnownWorker> others = job.awaitedForLastAttempt(now);
    if (!others.isEmpty() && (reason.cause() == Cause.RETRY || reason.cause() == Cause.BUSY)) {
      // The wait for workers that do no work ends before the quarantine does, so report the latter.
      boolean waitsForQuarantine =
          others.stream().noneMatch(it -> isAtWork(it, now)) && isItsWorkerInQuarantine(job, now);
      return new WaitReason(
          waitsForQuarantine ? Cause.QUARANTINE : Cause.OTHER_WORKER,
          others.stream().map(it -> new AwaitedWorker(it.id(), null)).toList(),
          reason.refusals(),
          1);
    }
    if (reason.cause() != Cause.RETRY) {
      return reason;
    }
    return job.awaitsOtherSchema()
        ? new WaitReason(Cause.MISMATCH, List.of(), reason.refusals(), 1)
        : new WaitReason(Cause.RETRY, List.of(), reason.refusals(), 1, job.backoffLeft(now));
  }

  /** Whether a worker that has tried the job is now in quarantine. */
  private boolean isItsWorkerInQuarantine(NextAttempt job, Instant now) {
    WorkerRegistry registry = registry(job.spec());
    return registry
        .present(job.spec(), now)
        .anyMatch(
            it -> job.hasTried(it.id()) && registry.quarantine().isInQuarantine(it, job, now));
  }

  /** Returns why a lane's stored jobs are waiting. */
  public WaitReason of(Lane lane, Instant now) {
    List<Refusal> limits = market.limits(lane.spec(), now);
    return limits.isEmpty() ? inQueue(lane.id, lane, now) : throttled(lane.spec(), limits, now);
  }

  private WaitReason throttled(JobSpec job, List<Refusal> limits, Instant now) {
    Instant end = registry(job).throttle().blockedUntil();
    Duration left = end.isAfter(now) ? Duration.between(now, end) : null;
    return new WaitReason(Cause.THROTTLED, List.of(), limits, market.waiting(job), left);
  }

  private WaitReason inQueue(JobId id, WaitingJob waiting, Instant now) {
    JobSpec job = waiting.spec();
    StartBudget budget = market.startBudgets().of(job);
    double usual = registry(job).usualSeconds();

    List<KnownWorker> able =
        registry(job).present(job, now).filter(one -> one.accepts(job)).toList();
    List<KnownWorker> allowed = able.stream().filter(one -> waiting.mayStartAt(one, now)).toList();
    List<KnownWorker> trusted =
        allowed.stream()
            .filter(one -> !registry(job).quarantine().isInQuarantine(one, waiting, now))
            .toList();
    List<KnownWorker> free = trusted.stream().filter(one -> !isBusy(one, now)).toList();
    List<KnownWorker> busy =
        trusted.stream()
            .filter(one -> isBusy(one, now))
            .filter(one -> free.stream().allMatch(other -> isBetter(job, one, other, usual, now)))
            .toList();
    Cause cause;
    if (!budget.allowsStart()) {
      cause = budget.isPaused() ? Cause.PAUSED : Cause.RATE_LIMIT;
    } else if (!queue.fairQueue().has(id) || (allowed.isEmpty() && !able.isEmpty())) {
      cause = Cause.RETRY;
    } else if (!queue.mayStart(id, job)) {
      cause = Cause.REQUESTER_FULL;
    } else if (offers.waitsToOffer(Kind.of(job))) {
      cause = Cause.SLOT;
    } else if (able.isEmpty()) {
      cause =
          registry(job).present(job, now).findAny().isPresent() ? Cause.TOO_LARGE : Cause.NO_WORKER;
    } else if (trusted.size() < allowed.size()
        && free.isEmpty()
        && busy.stream().noneMatch(one -> isAtWork(one, now))) {
      cause = Cause.QUARANTINE;
    } else if (busy.isEmpty()) {
      cause = Cause.TURN;
    } else {
      cause = free.isEmpty() ? Cause.BUSY : Cause.BETTER_WORKER;
    }
    List<AwaitedWorker> awaited =
        (busy.isEmpty() ? free : busy)
            .stream()
                .map(one -> new AwaitedWorker(one.id(), one.freeIn(usual, now)))
                .sorted(
                    Comparator.comparing(
                        AwaitedWorker::freeIn, Comparator.nullsLast(Comparator.naturalOrder())))
                .toList();
    return new WaitReason(cause, awaited, market.refusals(job, now), market.waiting(job));
  }

  private static boolean isBusy(KnownWorker worker, Instant now) {
    return worker.free(now) == 0 && !worker.hasSpareCapacity();
  }

  /**
   * Whether the worker has done real work recently. Lacking a free slot does not prove that,
   * because the worker may only be declining or deferring jobs.
   */
  private static boolean isAtWork(KnownWorker worker, Instant now) {
    return now.isBefore(worker.productiveAt().plus(AT_WORK));
  }

  private static boolean isBetter(
      JobSpec job, KnownWorker one, KnownWorker other, double usual, Instant now) {
    Requirements wanted = job.options().requirements();
    return one.expectedSeconds(usual, now) < other.expectedSeconds(usual, now)
        || wanted.score(one.attributes()) > wanted.score(other.attributes());
  }

  private WorkerRegistry registry(JobSpec job) {
    return market.registry(Kind.of(job));
  }
}
