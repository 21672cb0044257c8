package io.grapevine.rest;

import io.grapevine.job.DurationText;
import io.grapevine.job.Priority;
import io.grapevine.rest.model.Views;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.rest.problem.Problems;
import io.swagger.v3.oas.annotations.Parameter;
import io.swagger.v3.oas.annotations.Parameters;
import io.swagger.v3.oas.annotations.enums.ParameterIn;
import io.swagger.v3.oas.annotations.headers.Header;
import io.swagger.v3.oas.annotations.media.ArraySchema;
import io.swagger.v3.oas.annotations.media.Schema;
import io.swagger.v3.oas.annotations.responses.ApiResponse;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** For the contract: what the submissions of jobs, batches and crawls have in common. */
@ApiResponse(
    responseCode = "202",
    description = "It is accepted and stored.",
    headers =
        @Header(name = "Location", description = "Its address.", schema = @Schema(type = "string")),
    useReturnTypeSchema = true)
@ApiResponse(
    responseCode = "200",
    description = "It ended within the time of Prefer: wait.",
    headers = {
      @Header(name = "Location", description = "Its address.", schema = @Schema(type = "string")),
      @Header(
          name = "Preference-Applied",
          description = "The longest wait.",
          schema = @Schema(type = "string"))
    },
    useReturnTypeSchema = true)
@Problems({
  ProblemType.MALFORMED_JSON,
  ProblemType.INVALID_JOB,
  ProblemType.INVALID_REQUEST,
  ProblemType.IDEMPOTENCY_CONFLICT,
  ProblemType.CONTENT_TOO_LARGE,
  ProblemType.UNSUPPORTED_MEDIA_TYPE,
  ProblemType.QUOTA_EXCEEDED,
  ProblemType.OVERLOADED,
  ProblemType.QUEUE_FULL,
  ProblemType.STORAGE_UNAVAILABLE,
  ProblemType.NOT_ACCEPTING
})
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@interface SubmissionCall {

  /** The header with the client's own name for a submission. */
  @Parameter(
      description =
          "The client's own name for this request, 1 to 255 printable ASCII characters: the same"
              + " request with the same key is submitted once.",
      schema = @Schema(type = "string", minLength = 1, maxLength = 255))
  @Target(ElementType.PARAMETER)
  @Retention(RetentionPolicy.RUNTIME)
  @interface Key {}

  /** The options that batches and crawls have in the query. */
  @Parameters({
    @Parameter(
        name = "timeout",
        in = ParameterIn.QUERY,
        description = "Time for all items. Default: the longest that the peer allows.",
        example = "10m",
        schema =
            @Schema(type = "string", pattern = Views.DURATION + "|" + DurationText.SHORT_FORM)),
    @Parameter(
        name = "label",
        in = ParameterIn.QUERY,
        description = "A label, as name=value; may be repeated.",
        array = @ArraySchema(schema = @Schema(type = "string"))),
    @Parameter(
        name = "maxAttempts",
        in = ParameterIn.QUERY,
        description = "How often an item may be started.",
        schema = @Schema(type = "integer", minimum = "1")),
    @Parameter(
        name = "priority",
        in = ParameterIn.QUERY,
        description = "Priority in the queue of the peer.",
        schema = @Schema(implementation = Priority.class)),
    @Parameter(
        name = "requirements",
        in = ParameterIn.QUERY,
        description = "Requirements on the workers, as JSON of the form that a job has.",
        example = "{\"hard\":[{\"attribute\":\"region\",\"is\":\"EQUALS\",\"value\":\"eu\"}]}",
        schema = @Schema(type = "string")),
    @Parameter(
        name = "worker",
        in = ParameterIn.QUERY,
        description = "A peer that may get items; may be repeated. Default: any peer.",
        array = @ArraySchema(schema = @Schema(type = "string")))
  })
  @Target(ElementType.METHOD)
  @Retention(RetentionPolicy.RUNTIME)
  @interface Options {}
}
