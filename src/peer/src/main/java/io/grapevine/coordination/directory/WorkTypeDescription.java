package io.grapevine.coordination.directory;

import io.grapevine.job.WorkType;
import org.jspecify.annotations.Nullable;

/**
 * The description of a work type.
 *
 * @param description one or two sentences
 * @param payloadSchema the JSON Schema (draft 2020-12) of the payload, as text
 * @param resultSchema the JSON Schema of the result, or "{}" if it is unknown
 * @param example a valid payload, as JSON text; null if the handler gives none
 */
public record WorkTypeDescription(
    WorkType type,
    String description,
    String payloadSchema,
    String resultSchema,
    @Nullable String example) {}
