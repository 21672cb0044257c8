package io.grapevine.client;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import java.util.UUID;

/** The id of a job or batch. It is a UUID of version 7, so later jobs have greater ids. */
public record JobId(@JsonValue UUID value) {
  /**
   * Reads what {@link #toString} has written.
   *
   * @throws IllegalArgumentException if the text is not a UUID
   */
  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  public static JobId of(String text) {
    return new JobId(UUID.fromString(text));
  }

  @Override
  public String toString() {
    return value.toString();
  }
}
