package io.grapevine.cli.common;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;

/** Paces the repetitions of one call while its peer is away or busy. Not thread-safe. */
public final class Patience {
  private static final long MAX_PAUSE_MILLIS = 3_000;

  private final Duration limit;
  private int failures;
  private long firstFailureAt;

  public Patience(Duration limit) {
    this.limit = limit;
  }

  /** Pauses, or throws the failure if it is permanent or the patience is used up. */
  public void pauseAfter(CallException failure) throws IOException {
    if (failures++ == 0) {
      firstFailureAt = System.nanoTime();
    }
    if (!failure.isTemporary() || System.nanoTime() - firstFailureAt > limit.toNanos()) {
      throw failure;
    }
    pause(failures);
  }

  void reset() {
    failures = 0;
  }

  /** Sleeps for a time that doubles with the number of failures. */
  public static void pause(int failures) throws InterruptedIOException {
    try {
      Thread.sleep(Math.min(MAX_PAUSE_MILLIS, 50L << Math.min(failures, 10)));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("The command was interrupted.");
    }
  }
}
