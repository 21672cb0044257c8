package io.grapevine.coordination;

import java.time.Duration;
import java.util.Optional;

/** Reads the results of a batch: one line for each item, share by share. Not thread-safe. */
public interface BatchResults {
  /**
   * Returns the next lines, each with its line break. It does not wait for running shares.
   *
   * @return an empty array if no lines are available yet, or an empty optional at the end
   */
  Optional<byte[]> next();

  /**
   * Waits until there is more to read, or the end is reached.
   *
   * @param limit longest wait
   * @throws InterruptedException if the caller is interrupted
   */
  void await(Duration limit) throws InterruptedException;

  /** Whether there is nothing more to read now. */
  boolean isCaughtUp();
}
