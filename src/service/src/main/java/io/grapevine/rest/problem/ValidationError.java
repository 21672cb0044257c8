package io.grapevine.rest.problem;

import com.fasterxml.jackson.annotation.JsonInclude;
import org.jspecify.annotations.Nullable;

/**
 * An error in a request. Exactly one of {@code pointer}, {@code parameter} and {@code header} is
 * set, and gives its location.
 *
 * @param pointer the JSON Pointer (RFC 6901) into the body; empty for the body as a whole
 * @param parameter the name of a query or path parameter
 * @param header the name of a header field
 * @param detail what is expected
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record ValidationError(
    @Nullable String pointer, @Nullable String parameter, @Nullable String header, String detail) {

  public static ValidationError at(String pointer, String detail) {
    return new ValidationError(pointer, null, null, detail);
  }

  public static ValidationError inParameter(String name, String detail) {
    return new ValidationError(null, name, null, detail);
  }

  public static ValidationError inHeader(String name, String detail) {
    return new ValidationError(null, null, name, detail);
  }

  /** Describes the location of the error, such as "Parameter limit". */
  String place() {
    if (parameter != null) {
      return "Parameter " + parameter;
    }
    return header == null ? String.valueOf(pointer) : "Header " + header;
  }
}
