package io.grapevine.rest.jobs;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobReader;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.rest.ApiClient;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Forwardable;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Base64;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.Resource;
import org.springframework.http.ContentDisposition;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestHeader;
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

  /**
   * Content up to this size is verified in a separate pass, to detect corruption before the status
   * is sent.
   */
  private static final long MAX_CHECKED_FIRST = 16 << 20;

  private final CoordinationService service;
  private final JobReader store;

  JobResultController(CoordinationService service, JobReader store) {
    this.service = service;
    this.store = store;
  }

  @GetMapping(JobController.PATH + "/{id}/result")
  @Requires(AccessLevel.READ)
  @Forwardable
  ResponseEntity<Resource> result(
      @PathVariable JobId id,
      @RequestHeader(HttpHeaders.RANGE) @Nullable String range,
      ApiClient client,
      HttpServletResponse response) {
    Job job = store.find(id).orElseThrow(() -> Parameters.jobNotFound(id.toString()));
    Content content = store.result(id).orElseThrow(() -> noResult(job));
    return send(id, content, range, client, response);
  }

  @GetMapping(JobController.PATH + "/{id}/payload")
  @Requires(AccessLevel.READ)
  @Forwardable
  ResponseEntity<Resource> payload(
      @PathVariable JobId id,
      @RequestHeader(HttpHeaders.RANGE) @Nullable String range,
      ApiClient client,
      HttpServletResponse response) {
    Content content =
        service
            .payload(id)
            .orElseThrow(
                () ->
                    store.find(id).isEmpty()
                        ? Parameters.jobNotFound(id.toString())
                        : ProblemException.of(
                            ProblemType.NOT_FOUND,
                            "The job has succeeded, and its payload was dropped to make room. Its"
                                + " result is still there."));
    return send(id, content, range, client, response);
  }

  private static ResponseEntity<Resource> send(
      JobId id,
      Content content,
      @Nullable String range,
      ApiClient client,
      HttpServletResponse response) {
    check(content.bytes());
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
    return new ContentResource(content.bytes(), client.account()).send(answer, range);
  }

  /**
   * Throws if the bytes are corrupt. Content above {@link #MAX_CHECKED_FIRST} is not verified in
   * advance: its first download breaks off at the damage, and later ones fail here.
   */
  private static void check(Bytes bytes) {
    try {
      if (bytes.source() != null && (bytes.size() <= MAX_CHECKED_FIRST || bytes.isDamaged())) {
        bytes.forEachPiece(_ -> {});
      }
    } catch (DamagedDataException damaged) {
      throw new UncheckedIOException(damaged);
    } catch (IOException _) {
      // If the error persists, it surfaces when the body is written.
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
