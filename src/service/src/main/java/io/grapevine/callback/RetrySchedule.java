package io.grapevine.callback;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.CallbackStatus;
import io.grapevine.limits.Backoff;
import java.time.Duration;
import java.time.Instant;

/**
 * Exponential backoff for callbacks: 1, 2, 4, 8 … seconds up to four hours, so the 30 attempts span
 * about three days. The limit is a number of attempts rather than a deadline, so a peer that was
 * down for a week still makes its remaining attempts.
 */
final class RetrySchedule {
  static final int MAX_ATTEMPTS = 30;

  private static final Backoff BACKOFF = new Backoff(Duration.ofSeconds(1), Duration.ofHours(4));

  /** The longest backoff that a receiver can request with {@code Retry-After}. */
  private static final Duration MAX_RETRY_AFTER = Duration.ofDays(1);

  /**
   * Maximum fraction by which a backoff is randomly extended, so that callbacks that failed
   * together are not retried together.
   */
  private static final double JITTER = 0.2;

  private RetrySchedule() {}

  /**
   * The status after an attempt.
   *
   * @param attempted the status during the attempt
   * @param random a number from 0 to 1, for the jitter
   */
  static CallbackStatus after(
      CallbackStatus attempted, DeliveryResult result, Instant now, double random) {
    return switch (result) {
      case DeliveryResult.Accepted() -> attempted.delivered();
      case DeliveryResult.Rejected(String error) -> attempted.givenUp(error);
      case DeliveryResult.Failed(String error, Duration asked) -> {
        if (attempted.attempts() >= MAX_ATTEMPTS) {
          yield attempted.givenUp(error);
        }
        Duration backoff = max(backoff(attempted.attempts(), random), min(asked, MAX_RETRY_AFTER));
        yield attempted.failed(error, now.plus(backoff));
      }
    };
  }

  private static Duration backoff(int failures, double random) {
    Duration usual = BACKOFF.after(failures - 1);
    return usual.plusMillis((long) (usual.toMillis() * JITTER * random));
  }
}
