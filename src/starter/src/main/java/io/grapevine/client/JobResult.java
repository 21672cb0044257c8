package io.grapevine.client;

import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import java.io.InputStream;
import tools.jackson.databind.json.JsonMapper;

/**
 * The result of a job. A large result stays in the store until it is read.
 *
 * @param content the bytes with their media type, size and digest
 */
public record JobResult(JobId job, Content content) {

  /**
   * Reads the result as JSON with Jackson's defaults, as {@link io.grapevine.work.WorkResult#json}
   * writes it. Use {@link tools.jackson.databind.JsonNode} for a result of unknown shape.
   *
   * @throws tools.jackson.core.JacksonException if the result is not JSON or does not fit the type
   */
  public <T> T as(Class<T> type) {
    return JsonMapper.shared().readValue(stream(), type);
  }

  /**
   * Returns a copy of the bytes.
   *
   * @throws IllegalStateException if there are more than 32 MiB; use {@link #stream} for those
   */
  public byte[] bytes() {
    return content.bytes().array().clone();
  }

  /** Reads a result of any size. The stream need not be closed. */
  public InputStream stream() {
    return content.bytes().stream();
  }
}
