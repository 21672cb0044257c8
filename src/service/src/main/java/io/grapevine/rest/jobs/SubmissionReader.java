package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.job.Content;
import io.grapevine.job.ListTypes;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.binding.JsonBody;
import io.grapevine.rest.binding.RawJson;
import io.grapevine.rest.binding.RequestBinder;
import io.grapevine.rest.binding.RequestRecord;
import io.grapevine.rest.model.JobSubmission;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.rest.problem.ValidationError;
import io.grapevine.rest.problem.ValidationErrors;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;
import tools.jackson.core.JsonPointer;
import tools.jackson.databind.node.ObjectNode;

/**
 * Converts HTTP submissions to job requests, with the options taken from the body or the query
 * string.
 */
@Component
final class SubmissionReader {

  /**
   * Maps each multi-valued option to its query parameter, which has a singular name and is repeated
   * per value.
   */
  private static final Map<String, String> SINGULARS =
      Map.of("labels", "label", "workers", "worker");

  private static final List<RecordComponent> MEMBERS =
      List.of(JobSubmission.class.getRecordComponents());

  private final RequestBinder binder;

  /**
   * Parses a sample job as a warm-up, so that the first request does not wait for class loading.
   */
  SubmissionReader(RequestBinder binder) {
    this.binder = binder;
    binder.bind(
        "{\"type\":\"echo\",\"payload\":{},\"timeout\":\"PT10S\"}".getBytes(UTF_8),
        JobSubmission.class);
  }

  /**
   * Reads a job of any size.
   *
   * @throws ProblemException if the body is not a job
   */
  JobRequest job(Upload upload, @Nullable String idempotencyKey) throws IOException {
    Bytes body = upload.text().bytes();
    String client = upload.client();
    if (body.source() == null) {
      return job(body.array(), client, idempotencyKey);
    }
    LargeJob parts = LargeJob.of(body);
    JobRequest job = job(parts.options().array(), client, idempotencyKey);
    if (job.options().payloadFrom() != null) {
      return job;
    }
    Content payload = Content.of(Content.JSON, Blob.of(parts.payload()));
    return new JobRequest(job.type(), payload, job.options(), client, idempotencyKey);
  }

  /**
   * Reads a job. Response-only members are ignored, so that a client can resubmit a job that it has
   * read.
   *
   * @throws ProblemException if the body is not a job
   */
  JobRequest job(byte[] body, String client, @Nullable String idempotencyKey) {
    return job(binder.bind(body, JobSubmission.class), client, idempotencyKey);
  }

  /** Converts a job that has already been bound and validated. */
  JobRequest job(JobSubmission job, String client, @Nullable String idempotencyKey) {
    return new JobRequest(job.type(), job.content(), job.toOptions(), client, idempotencyKey);
  }

  /**
   * Reads a job whose body is its payload, and whose options are in the query.
   *
   * @throws ProblemException if an option is invalid, or a JSON payload is malformed
   */
  JobRequest rawJob(WorkType type, SubmissionParameters query, Content body) {
    if (body.isJson() && !body.files().isLone()) {
      LargeJob.checkValue(body.bytes());
    } else if (body.isComposite()) {
      throw ProblemException.of(
          ProblemType.INVALID_REQUEST, "Send a list of jobs to " + BatchController.PATH + ".");
    }
    return fromQuery(
        query,
        type,
        Content.of(ListTypes.plainMediaType(body.mediaType()), body.body(), body.files()));
  }

  /**
   * Reads a request whose options are in the query.
   *
   * @param type the work type, or null if it must be given in the query string
   */
  JobRequest fromQuery(SubmissionParameters query, @Nullable WorkType type, Content payload) {
    // Convert the query string to a JSON submission, so that both forms get the same validation.
    ObjectNode json =
        JsonBody.VALUES
            .createObjectNode()
            .put("type", type == null ? null : type.name())
            .putNull("payload");
    for (RecordComponent member : MEMBERS) {
      String[] values = query.all(parameterOf(member.getName()));
      if (values != null) {
        json.putPOJO(member.getName(), valueOf(member.getType(), values));
      }
    }
    JobSubmission job =
        binder.bind(
            JsonBody.VALUES.writeValueAsString(json),
            JobSubmission.class,
            (_, errors) -> invalidQuery(errors));
    if (type != null && !type.equals(job.type())) {
      throw Parameters.invalidParameter("type", "must not differ from the type in the body");
    }
    return new JobRequest(
        job.type(), payload, job.toOptions(), query.client(), query.idempotencyKey());
  }

  private static Object valueOf(Class<?> type, String[] values) {
    if (type == Map.class) {
      return Parameters.labels(values);
    }
    if (type == List.class) {
      return Parameters.list(values);
    }
    boolean isJson =
        type == Integer.class
            || type == Boolean.class
            || RequestRecord.class.isAssignableFrom(type);
    return isJson && JsonBody.syntaxError(values[0]) == null ? new RawJson(values[0]) : values[0];
  }

  private static String parameterOf(String member) {
    return SINGULARS.getOrDefault(member, member);
  }

  /**
   * Reports errors by query parameter. Errors inside {@code requirements} keep their JSON pointers,
   * since that parameter is JSON.
   */
  private static ProblemException invalidQuery(List<PayloadError> errors) {
    if (errors.stream().anyMatch(error -> error.pointer().startsWith("/requirements/"))) {
      return ValidationErrors.invalidJob("", errors);
    }
    return ProblemException.invalidRequest(
        errors.stream()
            .map(error -> ValidationError.inParameter(parameterOf(optionOf(error)), error.detail()))
            .toList());
  }

  private static String optionOf(PayloadError error) {
    return String.valueOf(JsonPointer.compile(error.pointer()).getMatchingProperty());
  }
}
