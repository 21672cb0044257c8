package io.grapevine.rest.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;

/**
 * A job in the response to its submission.
 *
 * @param duplicate whether a job with the same unique key or idempotency key already existed
 */
public record SubmissionView<V>(
    @JsonUnwrapped V job, @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean duplicate) {}
