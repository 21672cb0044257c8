package io.grapevine.rest.binding;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonRawValue;
import com.fasterxml.jackson.annotation.JsonValue;
import io.grapevine.job.data.JsonText;
import org.jspecify.annotations.Nullable;

/**
 * A JSON value as text that has been checked to be well formed. It is read and written as it is, so
 * that numbers keep their digits and members their order.
 */
public record RawJson(@JsonValue @JsonRawValue String text) {

  public static final RawJson NULL = new RawJson("null");

  /** The text of bytes that are one JSON value in UTF-8; null for anything else. */
  public static @Nullable RawJson of(byte[] bytes) {
    return JsonText.isValue(bytes) ? new RawJson(new String(bytes, UTF_8)) : null;
  }
}
