package io.grapevine.rest.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;

/**
 * A job as the answer to its submission.
 *
 * @param duplicate whether it existed already, with the same unique key or idempotency key
 */
public record SubmissionView<V>(
    @JsonUnwrapped V job, @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean duplicate) {}
