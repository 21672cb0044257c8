package io.grapevine.limits;

import java.time.Duration;

/**
 * An exponential back-off: each delay is twice as long as the one before, up to a limit.
 *
 * @param delay the delay before the next try
 */
public record Backoff(Duration delay, Duration maxDelay) {
  public Backoff next() {
    return new Backoff(after(1), maxDelay);
  }

  /** Returns the delay doubled the given number of times, capped at {@code maxDelay}. */
  public Duration after(int doublings) {
    Duration doubled = delay;
    for (int done = 0; done < doublings && doubled.compareTo(maxDelay) < 0; done++) {
      doubled = doubled.multipliedBy(2);
    }
    return Comparables.min(doubled, maxDelay);
  }
}
