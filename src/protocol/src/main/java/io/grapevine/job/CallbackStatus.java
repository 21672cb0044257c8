package io.grapevine.job;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The delivery state of a job's callback (webhook).
 *
 * @param attempts the number of requests that were begun, including one that is under way
 * @param lastAttemptAt when the latest attempt began; null before the first
 * @param lastError why the latest finished attempt failed, for people; absent if none did or the
 *     callback is delivered
 * @param nextAttemptAt when the next attempt is due; present exactly if the job has ended and the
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
    /** The receiver has answered with a status of 2xx. */
    DELIVERED,
    /** The attempts are used up, or the receiver has answered with 410. */
    GIVEN_UP
  }

  /** The status of a callback that has had no attempt, and is due at this time. */
  public static CallbackStatus dueAt(Instant time) {
    return new CallbackStatus(State.PENDING, 0, null, null, time);
  }

  /**
   * Begins an attempt.
   *
   * @param retryAt when the next attempt is due if no result is recorded, as after a crash
   */
  public CallbackStatus attempted(Instant now, Instant retryAt) {
    return new CallbackStatus(State.PENDING, attempts + 1, now, lastError, retryAt);
  }

  /** The latest attempt has succeeded. */
  public CallbackStatus delivered() {
    return new CallbackStatus(State.DELIVERED, attempts, lastAttemptAt, null, null);
  }

  /** The latest attempt has failed, and another one follows. */
  public CallbackStatus failed(String error, Instant retryAt) {
    return new CallbackStatus(State.PENDING, attempts, lastAttemptAt, error, retryAt);
  }

  /** The latest attempt has failed, and was the last. */
  public CallbackStatus givenUp(String error) {
    return new CallbackStatus(State.GIVEN_UP, attempts, lastAttemptAt, error, null);
  }
}
