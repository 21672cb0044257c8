package io.grapevine.coordination;

import io.grapevine.job.WorkType;

/**
 * The description of a work type.
 *
 * @param description one or two sentences
 * @param payloadSchema JSON Schema (draft 2020-12) of the payload, as text
 * @param example a valid payload, as JSON text
 */
public record WorkTypeDescription(
    WorkType type, String description, String payloadSchema, String example) {}
