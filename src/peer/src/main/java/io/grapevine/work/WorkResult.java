package io.grapevine.work;

import io.grapevine.job.Content;
import tools.jackson.databind.json.JsonMapper;

/** The result of a job. */
public record WorkResult(Content content) {
  /** A marker indicating that the handler wrote its result to {@link WorkContext#output}. */
  public static final WorkResult WRITTEN = of("application/octet-stream", new byte[0]);

  /** Creates a result from raw bytes. The array must not be modified afterwards. */
  public static WorkResult of(String mediaType, byte[] bytes) {
    return new WorkResult(Content.of(mediaType, bytes));
  }

  /**
   * Creates a JSON result by serializing a record, map, list or JSON tree.
   *
   * @throws tools.jackson.core.JacksonException if serialization fails
   */
  public static WorkResult json(Object value) {
    return of(Content.JSON, JsonMapper.shared().writeValueAsBytes(value));
  }
}
