package io.grapevine.scheduler.attempt;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.Backoff;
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
 * Tracks the backoffs before a failed job is retried. Each backoff is twice as long as the one
 * before. The first failure may be the worker's own problem, so only that worker backs off, and
 * another one takes over immediately. After failures at two workers the problem probably lies
 * elsewhere, and all workers back off.
 *
 * <p>If the client or the worker has set a {@link io.grapevine.job.BackoffPolicy}, that policy
 * applies instead, and this class only tracks the backoffs that individual workers requested.
 */
final class RetryBackoff {
  /** A backoff end time that permanently excludes a worker that cannot do the job. */
  static final Instant NEVER = Instant.MAX;

  /** A worker's backoff after the first declined award. It doubles with each further decline. */
  private static final Backoff DECLINED =
      new Backoff(Duration.ofMillis(50), Duration.ofMillis(51_200));

  /**
   * The number of declined awards after which all workers share one growing backoff. Otherwise many
   * unhealthy workers could exhaust the job's award limit.
   */
  private static final int MANY_DECLINES = 200;

  /** When each worker that failed may try again. */
  private final Map<PeerId, Instant> ends = new LinkedHashMap<>();

  /**
   * The workers that failed with a code other than {@code UNREACHABLE}. Once there are two, all
   * workers back off.
   */
  private final Set<PeerId> broken = new LinkedHashSet<>();

  /** The total backoff time so far for each worker that has declined. */
  private final Map<PeerId, Duration> declinedFor = new LinkedHashMap<>();

  private int failures;
  private int declines;
  private Instant commonEnd = Instant.MIN;
  private Instant limitedSince = Instant.MAX;

  /** Records that the work of an attempt has failed, and starts the backoff. */
  void failed(Attempt attempt, Failure failure, Instant now, Duration timeLeft) {
    PeerId worker = attempt.worker;
    if (failure.schema() != null || failure.code() == FailureCode.PAYLOAD_UNREADABLE) {
      declined(worker, now, timeLeft);
      return;
    }
    if (failure.code().isLimit()) {
      limited(worker, failure, now, timeLeft);
      return;
    }
    boolean hasOwnBackoff = attempt.job.options().backoff() != null;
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
   * Starts a short backoff for a worker that declined the award or could not be reached, so that
   * another worker can be tried. If the same worker keeps declining, its backoff grows to an eighth
   * of its total backoff time so far.
   */
  void declined(PeerId worker, Instant now, Duration timeLeft) {
    Duration backoff = DECLINED.after(declines++);
    Duration cost = declinedFor.getOrDefault(worker, Duration.ZERO);
    backoff = min(max(backoff, cost.dividedBy(8)), max(DECLINED.delay(), timeLeft.dividedBy(2)));
    declinedFor.put(worker, cost.plus(backoff));
    ends.merge(worker, now.plus(backoff), Comparables::max);
    if (declines > MANY_DECLINES) {
      Duration common = Duration.ofMillis((long) (1000 * Math.pow(1.05, declines - MANY_DECLINES)));
      commonEnd = max(commonEnd, now.plus(min(common, timeLeft.dividedBy(2))));
    }
  }

  /** Ends all backoffs immediately, except for workers that can never run the job. */
  void endBackoffs() {
    ends.values().removeIf(NEVER::isAfter);
    commonEnd = Instant.MIN;
  }

  /** Whether the worker has reported that it can never run the job. */
  boolean rulesOut(PeerId worker) {
    return NEVER.equals(ends.get(worker));
  }

  /** Whether a backoff currently prevents this worker from getting the job. */
  boolean isBackingOff(PeerId worker, Instant now) {
    return isBackingOff(now) || now.isBefore(ends.getOrDefault(worker, Instant.MIN));
  }

  /** Whether a shared backoff currently prevents all workers from getting the job. */
  boolean isBackingOff(Instant now) {
    return now.isBefore(commonEnd);
  }

  /** Returns the workers that currently have an individual backoff. */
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
