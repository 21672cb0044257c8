package io.grapevine.coordination.schedule;

import java.time.Duration;
import java.time.Instant;

/**
 * Ticks at a fixed rate, regardless of time zones and of how long the jobs take. For example, a
 * schedule of 45 minutes that is created at 10:00 ticks at 10:45, 11:30 and 12:15. If its requester
 * is off from 11:00 to 12:00, the tick of 11:30 is late, but the next one is still at 12:15.
 *
 * @param length the time between two ticks, from one second to ten years
 */
public record Interval(Duration length) implements Recurrence {
  /** The allowed lengths, for error messages. */
  public static final String RANGE = "from one second to ten years";

  private static final Duration MIN = Duration.ofSeconds(1);
  private static final Duration MAX = Duration.ofDays(3653);

  /**
   * @throws IllegalArgumentException if the length is out of range
   */
  public Interval {
    if (length.compareTo(MIN) < 0 || length.compareTo(MAX) > 0) {
      throw new IllegalArgumentException("the interval of a schedule must be " + RANGE);
    }
  }

  @Override
  public Instant next(Instant after, Instant anchor) {
    long sinceTick = Math.floorMod(Duration.between(anchor, after).toNanos(), length.toNanos());
    return after.minusNanos(sinceTick).plus(length);
  }

  /** Returns the length in ISO 8601, as in {@code PT45M}. */
  @Override
  public String toString() {
    return length.toString();
  }
}
