package io.grapevine.job;

import java.time.Duration;

/**
 * The resources that an attempt used, as reported by the worker.
 *
 * @param runTime the time from start to end of the handler
 * @param payloadSize the size of the payload in bytes
 * @param resultSize the size of the result in bytes
 */
public record Usage(Duration runTime, long payloadSize, long resultSize) {
  /**
   * @throws IllegalArgumentException if a value is negative
   */
  public Usage {
    if (runTime.isNegative() || payloadSize < 0 || resultSize < 0) {
      throw new IllegalArgumentException("usage values must not be negative");
    }
  }
}
