package io.grapevine.limits;

import static io.grapevine.limits.Comparables.max;

import java.time.Duration;
import java.time.Instant;

/**
 * Limits a rate: one event in each interval on average, and a burst of events after a pause. For
 * one thread.
 */
public final class RateLimit {
  private final Duration interval;
  private final Duration pause;

  /** The events so far use up the rate until this time. */
  private Instant usedUntil = Instant.MIN;

  /**
   * @param burst most events at once, after a pause in which as many intervals passed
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
    if (untilNext(now).isPositive()) {
      return false;
    }
    usedUntil = max(usedUntil, now.minus(pause)).plus(interval);
    return true;
  }

  /** The time until the next event is allowed; zero if it is allowed now. */
  public Duration untilNext(Instant now) {
    return max(Duration.ZERO, Duration.between(now.minus(interval), usedUntil));
  }

  /** Whether a whole burst is allowed now. */
  public boolean isUnused(Instant now) {
    return !usedUntil.isAfter(now.minus(pause));
  }
}
