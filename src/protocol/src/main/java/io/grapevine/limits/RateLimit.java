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
  private final Duration burstWindow;

  /** The time up to which past events have consumed the allowance. */
  private Instant usedUntil = Instant.MIN;

  /**
   * @param burst the capacity of the bucket, which refills by one event per interval
   */
  public RateLimit(Duration interval, int burst) {
    this.interval = interval;
    this.burstWindow = interval.multipliedBy(burst);
  }

  /**
   * Creates a limiter that allows the given number of events per second, with a burst of the same
   * size.
   */
  public static RateLimit perSecond(int events) {
    return new RateLimit(Duration.ofSeconds(1).dividedBy(events), events);
  }

  /** Consumes one token if one is available, and returns whether it did. */
  public boolean tryUse(Instant now) {
    return tryUse(1, now);
  }

  /**
   * Consumes {@code events} tokens if at least one is available. Any deficit delays later events.
   */
  public boolean tryUse(int events, Instant now) {
    if (untilNext(now).isPositive()) {
      return false;
    }
    usedUntil = max(usedUntil, now.minus(burstWindow)).plus(interval.multipliedBy(events));
    return true;
  }

  /** The time until the next event is allowed; zero if it is allowed now. */
  public Duration untilNext(Instant now) {
    return max(Duration.ZERO, Duration.between(now.minus(interval), usedUntil));
  }
}
