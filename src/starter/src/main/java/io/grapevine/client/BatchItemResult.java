package io.grapevine.client;

import io.grapevine.job.Failure;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/**
 * How one item of a batch has ended.
 *
 * @param index the place of its payload in the batch, from 0
 * @param json its result; absent if it has none, or one that is not JSON
 * @param failure absent if it has succeeded
 */
public record BatchItemResult(int index, @Nullable String json, @Nullable Failure failure) {
  /**
   * Reads the result as {@link JobResult#as} does.
   *
   * @throws IllegalStateException if the item has no result in JSON
   */
  public <T> T as(Class<T> type) {
    if (json == null) {
      throw new IllegalStateException(
          "Item %s has no JSON result%s"
              .formatted(index, failure == null ? "." : ": " + failure.detail()));
    }
    return JsonMapper.shared().readValue(json, type);
  }
}
