package io.grapevine.limits;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import java.time.Duration;

/** The delays before failed work is tried again. Each is twice as long as the one before. */
public final class RetryDelay {
  /** The delay after the first failure. */
  public static final Duration FIRST = Duration.ofSeconds(1);

  /** The longest delay. */
  public static final Duration LONGEST = Duration.ofMinutes(1);

  private static final int MAX_DOUBLINGS = 10;

  private RetryDelay() {}

  /**
   * The delay for work that has hit a rate limit. It grows with the time already waited, so work
   * that is always refused makes way for other work and is tried only about a hundred times a week.
   *
   * @param waited the time since the work first met a limit
   */
  public static Duration atLimit(Duration asked, Duration waited, Duration timeLeft) {
    Duration more = min(waited.dividedBy(8), timeLeft.minus(asked).dividedBy(2));
    return asked.plus(max(more, Duration.ZERO));
  }

  /**
   * The delay after this many failures. It is at most half of the time that is left, but never
   * shorter than {@link #FIRST}.
   */
  public static Duration after(int failures, Duration timeLeft) {
    Duration usual = FIRST.multipliedBy(1L << Math.clamp(failures - 1L, 0, MAX_DOUBLINGS));
    return min(min(usual, LONGEST), max(FIRST, timeLeft.dividedBy(2)));
  }
}
