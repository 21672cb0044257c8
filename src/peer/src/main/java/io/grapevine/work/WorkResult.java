package io.grapevine.work;

import io.grapevine.job.Content;
import tools.jackson.databind.json.JsonMapper;

/** The result of a job. */
public record WorkResult(Content content) {
  /** The result is what the handler wrote to {@link WorkContext#output}. */
  public static final WorkResult WRITTEN = of("application/octet-stream", new byte[0]);

  /** Any bytes. The array must not be changed afterwards. */
  public static WorkResult of(String mediaType, byte[] bytes) {
    return new WorkResult(Content.of(mediaType, bytes));
  }

  /**
   * Writes a record, map, list or tree as JSON.
   *
   * @throws tools.jackson.core.JacksonException if that fails
   */
  public static WorkResult json(Object value) {
    return of(Content.JSON, JsonMapper.shared().writeValueAsBytes(value));
  }
}
