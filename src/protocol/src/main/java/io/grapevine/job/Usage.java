package io.grapevine.job;

import java.time.Duration;

/**
 * The resources that an attempt used, by the worker's own account.
 *
 * @param runTime the time from start to end of the handler
 * @param payloadSize the size of the payload in bytes
 * @param resultSize the size of the result in bytes
 */
public record Usage(Duration runTime, long payloadSize, long resultSize) {
  /**
   * @throws IllegalArgumentException if a figure is negative
   */
  public Usage {
    if (runTime.isNegative() || payloadSize < 0 || resultSize < 0) {
      throw new IllegalArgumentException("usage is never negative");
    }
  }
}
