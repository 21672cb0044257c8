package io.grapevine.scheduler;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.Comparables;
import io.grapevine.limits.RetryDelay;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The backoffs before a job is tried again after its work has failed. Each backoff is twice as long
 * as the one before. The first failure may be the worker's own problem, so only that worker backs
 * off, and another one takes over at once. After failures at two workers the problem is likely
 * outside of them, and all workers back off.
 *
 * <p>A job whose client has chosen a {@link io.grapevine.job.BackoffPolicy} backs off by that
 * instead. For such a job, this class only keeps the backoffs that single workers have asked for.
 */
final class RetryBackoff {
  /** The backoff end that excludes a worker permanently, because it cannot do the job. */
  static final Instant NEVER = Instant.MAX;

  /** The backoff of a worker after a declined award; twice as long after each further one. */
  private static final Duration DECLINED = Duration.ofMillis(50);

  private static final int MAX_DOUBLINGS = 10;

  /**
   * After so many declined awards, all workers share one growing backoff, or many sick ones would
   * use up the job's awards.
   */
  private static final int MANY_DECLINES = 200;

  /** When each worker that failed may try again. */
  private final Map<PeerId, Instant> ends = new LinkedHashMap<>();

  /**
   * The workers that failed with a code other than {@code UNREACHABLE}. Two of them start a backoff
   * for all workers.
   */
  private final Set<PeerId> broken = new LinkedHashSet<>();

  /** The sum of the backoffs of each worker that has declined. */
  private final Map<PeerId, Duration> declinedFor = new LinkedHashMap<>();

  private final boolean hasOwnBackoff;
  private int failures;
  private int declines;
  private Instant commonEnd = Instant.MIN;
  private Instant limitedSince = Instant.MAX;

  RetryBackoff(boolean hasOwnBackoff) {
    this.hasOwnBackoff = hasOwnBackoff;
  }

  /** The work failed at a worker. */
  void failed(PeerId worker, Failure failure, Instant now, Duration timeLeft) {
    if (failure.schema() != null || failure.code() == FailureCode.PAYLOAD_UNREADABLE) {
      declined(worker, now, timeLeft);
      return;
    }
    if (failure.code().isLimit()) {
      limited(worker, failure, now, timeLeft);
      return;
    }
    Duration backoff = hasOwnBackoff ? Duration.ZERO : RetryDelay.after(++failures, timeLeft);
    Duration requested = failure.retryAfter();
    Instant end = now.plus(requested == null ? backoff : max(backoff, requested));
    ends.put(worker, failure.rulesOutWorker() ? NEVER : end);
    if (failure.code() != FailureCode.UNREACHABLE) {
      broken.add(worker);
      if (broken.size() > 1) {
        commonEnd = max(Collections.min(ends.values()), now.plus(backoff));
      }
    }
  }

  /** Delays only the worker that hit a rate limit, since other workers may not be limited. */
  private void limited(PeerId worker, Failure failure, Instant now, Duration timeLeft) {
    limitedSince = min(limitedSince, now);
    Duration asked = Objects.requireNonNullElse(failure.retryAfter(), RetryDelay.FIRST);
    ends.put(
        worker, now.plus(RetryDelay.atLimit(asked, Duration.between(limitedSince, now), timeLeft)));
  }

  /**
   * A worker declined the award, or could not be reached: another one may have a free slot. If the
   * same worker keeps doing that, its backoff grows to an eighth of the time that it has cost.
   */
  void declined(PeerId worker, Instant now, Duration timeLeft) {
    Duration backoff = DECLINED.multipliedBy(1L << Math.min(declines++, MAX_DOUBLINGS));
    Duration cost = declinedFor.getOrDefault(worker, Duration.ZERO);
    backoff = min(max(backoff, cost.dividedBy(8)), max(DECLINED, timeLeft.dividedBy(2)));
    declinedFor.put(worker, cost.plus(backoff));
    ends.merge(worker, now.plus(backoff), Comparables::max);
    if (declines > MANY_DECLINES) {
      Duration common = Duration.ofMillis((long) (1000 * Math.pow(1.05, declines - MANY_DECLINES)));
      commonEnd = max(commonEnd, now.plus(min(common, timeLeft.dividedBy(2))));
    }
  }

  /** Lets every worker try at once, except those that cannot do the job. */
  void endBackoffs() {
    ends.values().removeIf(NEVER::isAfter);
    commonEnd = Instant.MIN;
  }

  /** Whether this worker has said that it can never do the job. */
  boolean rulesOut(PeerId worker) {
    return NEVER.equals(ends.get(worker));
  }

  /** Whether this worker must not have the job yet. */
  boolean isBackingOff(PeerId worker, Instant now) {
    return isBackingOff(now) || now.isBefore(ends.getOrDefault(worker, Instant.MIN));
  }

  /** Whether no worker may have the job yet. */
  boolean isBackingOff(Instant now) {
    return now.isBefore(commonEnd);
  }

  /** The workers that must not have the job yet. */
  Set<PeerId> backingOff(Instant now) {
    return ends.entrySet().stream()
        .filter(end -> now.isBefore(end.getValue()))
        .map(Map.Entry::getKey)
        .collect(Collectors.toUnmodifiableSet());
  }

  /** When the first backoff ends; empty if there is none. */
  Optional<Instant> end(Instant now) {
    return isBackingOff(now)
        ? Optional.of(commonEnd)
        : ends.values().stream().filter(now::isBefore).min(Comparator.naturalOrder());
  }
}
