package io.grapevine.rest.model;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.directory.WorkTypeDescription;
import io.grapevine.rest.binding.RawJson;
import org.jspecify.annotations.Nullable;

/** A work type of this peer. */
public record WorkTypeView(
    String name, String description, @Nullable RawJson payloadSchema, @Nullable RawJson example) {

  public static WorkTypeView of(WorkTypeDescription type) {
    return new WorkTypeView(
        type.type().name(),
        type.description(),
        RawJson.of(type.payloadSchema().getBytes(UTF_8)),
        type.example() == null ? null : RawJson.of(type.example().getBytes(UTF_8)));
  }
}
