package io.grapevine.client;

import java.util.Optional;

/** How one item of a batch has ended. */
public interface BatchItemResult {
  /** The place of its payload in the batch, from 0. */
  int index();

  /** Why it has not succeeded, as a sentence. */
  Optional<String> failure();

  /**
   * Reads the result as {@link JobResult#as} does.
   *
   * @throws IllegalStateException if the item has no result in JSON
   */
  <T> T as(Class<T> type);
}
