package io.grapevine.callback;

import java.time.Duration;

/**
 * The result of one attempt to deliver a callback. Error messages are full sentences and are shown
 * to the job's client.
 */
sealed interface DeliveryResult {
  /** The receiver responded with a 2xx status. */
  record Accepted() implements DeliveryResult {}

  /**
   * A transient failure; another attempt may succeed.
   *
   * @param retryAfter the backoff requested by the receiver, or zero if none
   */
  record Failed(String error, Duration retryAfter) implements DeliveryResult {
    Failed(String error) {
      this(error, Duration.ZERO);
    }
  }

  /** A permanent failure; the callback is not retried. */
  record Rejected(String error) implements DeliveryResult {}
}
