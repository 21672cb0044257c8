package io.grapevine.client;

import java.io.InputStream;
import java.nio.file.Path;
import org.springframework.core.ParameterizedTypeReference;

/** The result of a job. A large result stays in the store until it is read. */
public interface JobResult {
  JobId job();

  String mediaType();

  /**
   * Deserializes the JSON result with the same mapper as payloads. Each {@link Path} in it points
   * to a copy of the file in a temporary folder, which exists until this process exits. Within a
   * handler, the copy is placed under {@link JobContext#folder}.
   *
   * @throws tools.jackson.core.JacksonException if the result is not JSON or does not match the
   *     type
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
   * Like {@link #as(Class)}, but saves the files in a new subfolder of {@code folder}. Files with
   * colliding names are saved in additional subfolders, so nothing is overwritten.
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
   * Returns a stream of the result's bytes. For a value with embedded files, this is its JSON with
   * null in place of each file. The stream does not need to be closed.
   */
  InputStream stream();
}
