package io.grapevine.job;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The delivery state of a job's callback (webhook).
 *
 * @param attempts the number of requests started so far, including one in progress
 * @param lastAttemptAt when the latest attempt started; null before the first attempt
 * @param lastError a human-readable reason why the latest finished attempt failed; null if none has
 *     failed or the callback was delivered
 * @param nextAttemptAt when the next attempt is due; non-null only while the job has ended and the
 *     callback is pending
 */
public record CallbackStatus(
    State state,
    int attempts,
    @Nullable Instant lastAttemptAt,
    @Nullable String lastError,
    @Nullable Instant nextAttemptAt) {

  /** The status while the job has not ended. */
  public static final CallbackStatus WAITING =
      new CallbackStatus(State.PENDING, 0, null, null, null);

  /** The states of a callback. The last two are final. */
  public enum State {
    PENDING,
    /** The receiver responded with a 2xx status. */
    DELIVERED,
    /** All attempts failed, or the receiver responded with 410 (Gone). */
    GIVEN_UP
  }

  /** Returns the status of a callback whose first attempt is due at the given time. */
  public static CallbackStatus dueAt(Instant time) {
    return new CallbackStatus(State.PENDING, 0, null, null, time);
  }

  /**
   * Returns the status after a new attempt has started.
   *
   * @param retryAt when the next attempt is due if no result is recorded, as after a crash
   */
  public CallbackStatus attempted(Instant now, Instant retryAt) {
    return new CallbackStatus(State.PENDING, attempts + 1, now, lastError, retryAt);
  }

  /** Returns the status after the latest attempt has succeeded. */
  public CallbackStatus delivered() {
    return new CallbackStatus(State.DELIVERED, attempts, lastAttemptAt, null, null);
  }

  /** Returns the status after a failed attempt that will be retried. */
  public CallbackStatus failed(String error, Instant retryAt) {
    return new CallbackStatus(State.PENDING, attempts, lastAttemptAt, error, retryAt);
  }

  /** Returns the status after the final attempt has failed. */
  public CallbackStatus givenUp(String error) {
    return new CallbackStatus(State.GIVEN_UP, attempts, lastAttemptAt, error, null);
  }
}
