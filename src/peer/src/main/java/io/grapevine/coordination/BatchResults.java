package io.grapevine.coordination;

import java.time.Duration;
import java.util.Optional;

/** Reads the results of a batch: one line for each item, share by share. For one thread. */
public interface BatchResults {
  /**
   * The next lines, each with its line break. Waits for no share to end.
   *
   * @return no bytes if there is nothing yet; empty at the end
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
