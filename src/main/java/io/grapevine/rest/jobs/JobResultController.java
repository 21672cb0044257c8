package io.grapevine.rest.jobs;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.RestProperties;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.util.Base64;
import java.util.Set;
import java.util.concurrent.Semaphore;
import org.springframework.core.io.Resource;
import org.springframework.http.ContentDisposition;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpRange;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;

/**
 * Serves the payload of a job, and its result with the media type that the worker gave it. The
 * worker may be hostile, so a browser must not guess the type or run anything, and saves other
 * types as a file.
 */
@RestController
final class JobResultController {

  private static final Set<String> SHOWN_INLINE =
      Set.of(
          "application/json", "text/plain", "image/png", "image/jpeg", "image/gif", "image/webp");

  private final CoordinationService service;
  private final Semaphore readers;

  JobResultController(CoordinationService service, RestProperties properties) {
    this.service = service;
    this.readers = new Semaphore(properties.eventStreamsMax(), true);
  }

  @GetMapping(JobController.PATH + "/{id}/result")
  ResponseEntity<Resource> result(
      @PathVariable String id, HttpServletRequest request, HttpServletResponse response) {
    JobId jobId = Parameters.jobId(id);
    Job job = service.find(jobId).orElseThrow(() -> Parameters.jobNotFound(id));
    Content content = service.result(jobId).orElseThrow(() -> noResult(job));
    return send(jobId, content, request, response);
  }

  @GetMapping(JobController.PATH + "/{id}/payload")
  ResponseEntity<Resource> payload(
      @PathVariable String id, HttpServletRequest request, HttpServletResponse response) {
    JobId jobId = Parameters.jobId(id);
    Content content = service.payload(jobId).orElseThrow(() -> Parameters.jobNotFound(id));
    return send(jobId, content, request, response);
  }

  private ResponseEntity<Resource> send(
      JobId id, Content content, HttpServletRequest request, HttpServletResponse response) {

    Resource bytes = new ContentResource(content.bytes(), readers);
    String range = request.getHeader(HttpHeaders.RANGE);
    if (range != null && !canSend(range, bytes)) {
      return ResponseEntity.status(HttpStatus.REQUESTED_RANGE_NOT_SATISFIABLE)
          .header(HttpHeaders.CONTENT_RANGE, "bytes */" + content.size())
          .build();
    }
    ResponseHeaders.sandbox(response);
    MediaType type = ResponseHeaders.contentType(content.mediaType());
    ResponseEntity.BodyBuilder answer =
        ResponseEntity.ok()
            .contentType(type)
            .eTag(content.digest().hex())
            .header(
                "Repr-Digest",
                "sha-256=:" + Base64.getEncoder().encodeToString(content.digest().toBytes()) + ":");
    if (!isShownInline(type)) {
      answer.header(
          HttpHeaders.CONTENT_DISPOSITION,
          ContentDisposition.attachment().filename("result-" + id).build().toString());
    }
    return answer.body(bytes);
  }

  /** Spring would send the whole result with the status of an error. */
  private static boolean canSend(String range, Resource bytes) {
    try {
      return !HttpRange.toResourceRegions(HttpRange.parseRanges(range), bytes).isEmpty();
    } catch (IllegalArgumentException invalid) {
      return false;
    }
  }

  private static boolean isShownInline(MediaType type) {
    String essence = type.getType() + "/" + type.getSubtype();
    return SHOWN_INLINE.contains(essence) || "json".equals(type.getSubtypeSuffix());
  }

  private static ProblemException noResult(Job job) {
    return ProblemException.of(
        ProblemType.NO_RESULT,
        job.status().isFinal()
            ? "The job ended as %s and has no result. Its failure says why.".formatted(job.status())
            : "The job is %s. Retry when it is over, or follow its events."
                .formatted(job.status()));
  }
}
