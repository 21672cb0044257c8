package io.grapevine.limits;

import static io.grapevine.limits.Comparables.max;

import java.time.Duration;
import java.time.Instant;

/**
 * A token-bucket rate limiter: it allows one event per interval on average, and a burst after an
 * idle period. Not thread-safe.
 */
public final class RateLimit {
  private final Duration interval;
  private final Duration pause;

  /** The time up to which past events have consumed the allowance. */
  private Instant usedUntil = Instant.MIN;

  /**
   * @param burst the capacity of the bucket, which refills by one event per interval
   */
  public RateLimit(Duration interval, int burst) {
    this.interval = interval;
    this.pause = interval.multipliedBy(burst);
  }

  /** A limit with a burst of one second's events. */
  public static RateLimit perSecond(int events) {
    return new RateLimit(Duration.ofSeconds(1).dividedBy(events), events);
  }

  /** Counts an event, if it is allowed now. */
  public boolean tryUse(Instant now) {
    return tryUse(1, now);
  }

  /** Uses several events if there is room for one. Later events then have to wait for the rest. */
  public boolean tryUse(int events, Instant now) {
    if (untilNext(now).isPositive()) {
      return false;
    }
    usedUntil = max(usedUntil, now.minus(pause)).plus(interval.multipliedBy(events));
    return true;
  }

  /** The time until the next event is allowed; zero if it is allowed now. */
  public Duration untilNext(Instant now) {
    return max(Duration.ZERO, Duration.between(now.minus(interval), usedUntil));
  }
}
