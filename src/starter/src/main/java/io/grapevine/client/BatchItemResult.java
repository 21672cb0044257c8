package io.grapevine.client;

import java.util.Optional;
import org.springframework.core.ParameterizedTypeReference;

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
  default <T> T as(Class<T> type) {
    return as(ParameterizedTypeReference.<T>forType(type));
  }

  /** Like {@link #as(Class)}, for a generic type. */
  <T> T as(ParameterizedTypeReference<T> type);
}
