package io.grapevine.client;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import java.util.UUID;

/** The id of a job or batch. It is a version 7 UUID, so ids sort by creation time. */
public record JobId(@JsonValue UUID value) {
  /**
   * Parses the format that {@link #toString} returns.
   *
   * @throws IllegalArgumentException if the string is not a UUID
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
