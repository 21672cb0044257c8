package io.grapevine.limits;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import java.time.Duration;

/** Computes the exponentially growing delays before failed work is retried. */
public final class RetryDelay {
  /** The delay after the first failure. */
  public static final Duration FIRST = Duration.ofSeconds(1);

  /** The longest delay. */
  public static final Duration LONGEST = Duration.ofMinutes(1);

  private RetryDelay() {}

  /**
   * Returns the delay for work that has hit a rate limit. The delay grows with the time already
   * waited, so work that is always refused yields to other work and is retried only about a hundred
   * times a week.
   *
   * @param waited the time since the work first hit a limit
   */
  public static Duration atLimit(Duration asked, Duration waited, Duration timeLeft) {
    Duration more = min(waited.dividedBy(8), timeLeft.minus(asked).dividedBy(2));
    return asked.plus(max(more, Duration.ZERO));
  }

  /**
   * Returns the delay after the given number of failures. It is at most half of the remaining time,
   * but never shorter than {@link #FIRST}.
   */
  public static Duration after(int failures, Duration timeLeft) {
    return min(new Backoff(FIRST, LONGEST).after(failures - 1), max(FIRST, timeLeft.dividedBy(2)));
  }
}
