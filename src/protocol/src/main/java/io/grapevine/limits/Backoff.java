package io.grapevine.limits;

import java.time.Duration;

/**
 * An exponential back-off: each delay is twice as long as the one before, up to a limit.
 *
 * @param delay the delay before the next try
 */
public record Backoff(Duration delay, Duration maxDelay) {
  public Backoff next() {
    return new Backoff(Comparables.min(delay.multipliedBy(2), maxDelay), maxDelay);
  }
}
