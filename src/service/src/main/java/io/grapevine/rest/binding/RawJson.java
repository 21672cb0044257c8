package io.grapevine.rest.binding;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonRawValue;
import com.fasterxml.jackson.annotation.JsonValue;
import io.grapevine.job.data.JsonText;
import org.jspecify.annotations.Nullable;

/**
 * A well-formed JSON value, kept as text. It is read and written verbatim, which preserves the
 * precision of numbers and the order of keys.
 */
public record RawJson(@JsonValue @JsonRawValue String text) {

  public static final RawJson NULL = new RawJson("null");

  /** Returns the bytes as raw JSON, or null if they are not exactly one JSON value in UTF-8. */
  public static @Nullable RawJson of(byte[] bytes) {
    return JsonText.isValue(bytes) ? new RawJson(new String(bytes, UTF_8)) : null;
  }
}
