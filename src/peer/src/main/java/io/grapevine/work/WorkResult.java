package io.grapevine.work;

import io.grapevine.job.Content;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/**
 * The result of a job.
 *
 * @param failure what went wrong, if the result {@linkplain #asFailure reports a failure}
 */
public record WorkResult(Content content, @Nullable String failure) {
  /** The result is what the handler wrote to {@link JobContext#output}. */
  public static final WorkResult WRITTEN = of("application/octet-stream", new byte[0]);

  /** The result of work that has succeeded. */
  public WorkResult(Content content) {
    this(content, null);
  }

  /**
   * Returns this result marked as a failure. Use it for work that ran but did not succeed, such as
   * a command with an exit code other than 0, or tests with their report. The job or item is {@code
   * FAILED} with the code {@code FAILED_RESULT}, and its client gets the result and its files as
   * after a success. This is final: no other worker tries, and it does not count against this one.
   * If the work could not be done, throw a {@link WorkException} instead.
   *
   * @param detail for people, at most 2 000 characters; it goes to the requester only
   */
  public WorkResult asFailure(String detail) {
    return new WorkResult(content, detail);
  }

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
