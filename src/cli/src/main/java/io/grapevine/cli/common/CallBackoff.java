package io.grapevine.cli.common;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;

/**
 * Exponential backoff for retrying a call while the peer is unreachable or busy. Not thread-safe.
 */
public final class CallBackoff {
  private static final long MAX_DELAY_MILLIS = 3_000;

  private final Duration limit;
  private int failures;
  private long firstFailureAt;

  public CallBackoff(Duration limit) {
    this.limit = limit;
  }

  /**
   * Sleeps before the next retry. Rethrows the failure if it is permanent or the retry timeout has
   * elapsed.
   */
  public void sleepOrRethrow(CallException failure) throws IOException {
    if (failures++ == 0) {
      firstFailureAt = System.nanoTime();
    }
    if (!failure.isTemporary() || System.nanoTime() - firstFailureAt > limit.toNanos()) {
      throw failure;
    }
    sleep(failures);
  }

  void reset() {
    failures = 0;
  }

  /** Sleeps for a delay that doubles with each failure, up to three seconds. */
  public static void sleep(int failures) throws InterruptedIOException {
    try {
      Thread.sleep(Math.min(MAX_DELAY_MILLIS, 50L << Math.min(failures, 10)));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("The command was interrupted.");
    }
  }
}
