package io.grapevine.client;

import java.io.InputStream;
import java.nio.file.Path;
import org.springframework.core.ParameterizedTypeReference;

/** The result of a job. A large result stays in the store until it is read. */
public interface JobResult {
  JobId job();

  String mediaType();

  /**
   * Reads the result as JSON, with the mapper that payloads use. Each {@link Path} in it is a copy
   * of a file, in a temporary folder that lasts until this process ends. Within a handler, it is
   * below {@link JobContext#folder}.
   *
   * @throws tools.jackson.core.JacksonException if the result is not JSON or does not fit the type
   */
  default <T> T as(Class<T> type) {
    return as(ParameterizedTypeReference.<T>forType(type));
  }

  /**
   * Like {@link #as(Class)}, for a generic type: {@code as(new
   * ParameterizedTypeReference<List<Page>>() {})}.
   */
  <T> T as(ParameterizedTypeReference<T> type);

  /**
   * Like {@link #as(Class)}, but saves the files side by side in a new folder within this one.
   * Files whose names collide get further folders, and nothing is overwritten.
   *
   * @throws java.io.UncheckedIOException if a file cannot be saved
   */
  default <T> T as(Class<T> type, Path folder) {
    return as(ParameterizedTypeReference.<T>forType(type), folder);
  }

  /** Like {@link #as(Class, Path)}, for a generic type. */
  <T> T as(ParameterizedTypeReference<T> type, Path folder);

  /** Returns a copy of the bytes. Use {@link #stream} for a result of more than 32 MiB. */
  byte[] bytes();

  /**
   * Reads the bytes. For a value with files within it, those are its JSON with null in their
   * places. The stream need not be closed.
   */
  InputStream stream();
}
