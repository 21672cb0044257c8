package io.grapevine.cli.service;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;

/** Waits for something that another process does. */
public final class Polling {
  private static final Duration PAUSE = Duration.ofMillis(100);

  /** What is awaited. */
  @FunctionalInterface
  public interface Condition {
    boolean holds() throws IOException;
  }

  private Polling() {}

  /** Asks ten times a second, and returns whether the condition held within the limit. */
  public static boolean until(Condition condition, Duration limit) throws IOException {
    long began = System.nanoTime();
    while (!condition.holds()) {
      if (System.nanoTime() - began >= limit.toNanos()) {
        return false;
      }
      pause(PAUSE);
    }
    return true;
  }

  static void pause(Duration time) throws InterruptedIOException {
    try {
      Thread.sleep(time);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("The command was interrupted.");
    }
  }
}
