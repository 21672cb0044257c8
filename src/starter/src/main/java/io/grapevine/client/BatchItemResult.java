package io.grapevine.client;

import java.util.Optional;
import org.springframework.core.ParameterizedTypeReference;

/** The outcome of one item in a batch. */
public interface BatchItemResult {
  /** The zero-based index of the item's payload in the batch. */
  int index();

  /** A sentence that explains why the item failed; empty if it succeeded. */
  Optional<String> failure();

  /**
   * Reads the result as {@link JobResult#as} does.
   *
   * @throws IllegalStateException if the item has no JSON result
   */
  default <T> T as(Class<T> type) {
    return as(ParameterizedTypeReference.<T>forType(type));
  }

  /** Like {@link #as(Class)}, for a generic type. */
  <T> T as(ParameterizedTypeReference<T> type);
}
