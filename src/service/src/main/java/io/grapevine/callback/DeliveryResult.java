package io.grapevine.callback;

import java.time.Duration;

/** The result of one attempt to deliver a callback. Errors are sentences for the job's client. */
sealed interface DeliveryResult {
  /** The receiver has answered with a status of 2xx. */
  record Accepted() implements DeliveryResult {}

  /**
   * Another attempt may succeed.
   *
   * @param retryAfter the backoff that the receiver has asked for; zero if it has asked for none
   */
  record Failed(String error, Duration retryAfter) implements DeliveryResult {
    Failed(String error) {
      this(error, Duration.ZERO);
    }
  }

  /** No further attempt makes sense. */
  record Rejected(String error) implements DeliveryResult {}
}
