package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.store.JobReader;
import io.grapevine.coordination.tree.FilePlaces;
import io.grapevine.coordination.tree.JoinedResults;
import io.grapevine.job.Content;
import io.grapevine.job.FileEntry;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.job.data.Digest;
import io.grapevine.job.data.JsonText;
import io.grapevine.limits.HeapBudget;
import io.grapevine.rest.ApiClient;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.model.FileView;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Base64;
import java.util.List;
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
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.databind.json.JsonMapper;

/**
 * Serves a job's payload, files and result, with their original media types. The worker may be
 * malicious, so the response headers stop browsers from sniffing the type or running scripts, and
 * all but a few safe types are served as attachments.
 */
@RestController
final class JobResultController {

  /**
   * The media type of a response that contains a JSON value plus a separate list of its files and
   * their digests.
   */
  private static final String WITH_FILES = "application/vnd.grapevine.files+json";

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
  @Nullable ResponseEntity<Resource> result(
      @PathVariable JobId id,
      @RequestHeader(HttpHeaders.RANGE) @Nullable String range,
      @RequestHeader(HttpHeaders.ACCEPT) @Nullable String accept,
      ApiClient client,
      HttpServletResponse response)
      throws IOException {
    Job job = store.find(id).orElseThrow(() -> Parameters.jobNotFound(id.toString()));
    Content content = store.result(id).orElseThrow(() -> noResult(job));
    requireKept(id, content);
    response.addHeader(HttpHeaders.VARY, HttpHeaders.ACCEPT);
    boolean wantsList = accept != null && accept.contains(WITH_FILES);
    if (!wantsList
        && content.isComposite()
        && JoinedResults.isValue(content)
        && sendWithLinks(id, content, response)) {
      return null;
    }
    return sendValue(id, content, range, client, response);
  }

  /**
   * Sends the JSON with a link in place of each file. Returns false if a file has no placeholder in
   * the JSON, which only a malicious worker can cause. The response is buffered by {@code
   * ResponseLimitFilter}, so a slow client cannot hold the heap reservation.
   */
  private static boolean sendWithLinks(JobId id, Content content, HttpServletResponse response)
      throws IOException {
    ResponseHeaders.sandbox(response);
    response.setContentType(MediaType.APPLICATION_JSON_VALUE);
    try (var _ = HeapBudget.PARSING.reserveAtMost(4 * content.files().text().size())) {
      FilePlaces.link(content, FileView.linksOf(id), response.getOutputStream());
      return true;
    } catch (IllegalArgumentException _) {
      response.resetBuffer();
      return false;
    }
  }

  @GetMapping(JobController.PATH + "/{id}/payload")
  @Requires(AccessLevel.READ)
  @Nullable ResponseEntity<Resource> payload(
      @PathVariable JobId id,
      @RequestHeader(HttpHeaders.RANGE) @Nullable String range,
      ApiClient client,
      HttpServletResponse response)
      throws IOException {
    Content content =
        service
            .payload(id)
            .orElseThrow(
                () ->
                    store.find(id).isEmpty()
                        ? Parameters.jobNotFound(id.toString())
                        : ProblemException.of(
                            ProblemType.NOT_FOUND,
                            "The job has ended, and its payload was deleted to free disk space."));
    requireKept(id, content);
    return sendValue(id, content, range, client, response);
  }

  @GetMapping(JobController.PATH + "/{id}/files/{digest}")
  @Requires(AccessLevel.READ)
  ResponseEntity<Resource> file(
      @PathVariable JobId id,
      @PathVariable Digest digest,
      @RequestParam @Nullable String name,
      @RequestHeader(HttpHeaders.RANGE) @Nullable String range,
      ApiClient client,
      HttpServletResponse response) {
    Content file = fileOf(id, digest);
    check(file.bytes(), () -> fileOf(id, digest));
    return send(id, file, name == null ? null : FileEntry.baseName(name), range, client, response);
  }

  private Content fileOf(JobId id, Digest digest) {
    return store.files().ofJob(id, digest).orElseThrow(JobResultController::gone);
  }

  private void requireKept(JobId id, Content content) {
    if (store
        .files()
        .isAnyGone(id, content.isComposite() ? content.largeParts() : content.blobs())) {
      throw gone();
    }
  }

  /** Sends a payload or result. Returns null if it was written directly to the servlet response. */
  private @Nullable ResponseEntity<Resource> sendValue(
      JobId id,
      Content content,
      @Nullable String range,
      ApiClient client,
      HttpServletResponse response)
      throws IOException {
    if (!content.isComposite()) {
      check(content.bytes(), () -> requireKept(id, content));
      return send(id, content, content.fileName().orElse(null), range, client, response);
    }
    // A batch's body is not a JSON value, and a malicious worker's result may not be one either.
    Bytes json =
        JoinedResults.isValue(content) ? content.bytes() : Bytes.wrap("null".getBytes(UTF_8));
    ResponseHeaders.sandbox(response);
    response.setContentType(WITH_FILES);
    OutputStream out = response.getOutputStream();
    out.write(
        "{\"mediaType\":%s,\"json\":"
            .formatted(JsonText.quoted(content.mediaType()))
            .getBytes(UTF_8));
    json.stream().transferTo(out);
    String separator = ",\"files\":[";
    for (var files = FileView.allOf(id, content.files(), store.files()).iterator();
        files.hasNext();
        separator = ",") {
      out.write((separator + JsonMapper.shared().writeValueAsString(files.next())).getBytes(UTF_8));
    }
    out.write("]}".getBytes(UTF_8));
    return null;
  }

  private static ProblemException gone() {
    return ProblemException.of(
        ProblemType.FILE_GONE,
        "The job no longer has this file. Submit the job again. To retain results longer, raise"
            + " grapevine.storage.kept-at-least or max-results-size. To retain used payloads and"
            + " released jobs longer, raise max-kept-size.");
  }

  private ResponseEntity<Resource> send(
      JobId job,
      Content content,
      @Nullable String name,
      @Nullable String range,
      ApiClient client,
      HttpServletResponse response) {
    ResponseHeaders.sandbox(response);
    MediaType type = ResponseHeaders.contentType(content.mediaType());
    ResponseEntity.BodyBuilder answer =
        ResponseEntity.ok()
            .contentType(type)
            .eTag(content.digest().hex())
            .header(
                "Repr-Digest",
                "sha-256=:" + Base64.getEncoder().encodeToString(content.digest().toBytes()) + ":");
    if (name != null || !isShownInline(type)) {
      var disposition =
          isShownInline(type) ? ContentDisposition.inline() : ContentDisposition.attachment();
      answer.header(
          HttpHeaders.CONTENT_DISPOSITION, disposition.filename(name, UTF_8).build().toString());
    }
    Runnable whenSent = () -> {};
    // Content in the job's row has no protection of its own.
    if (client.receivesBody() && (content.hasBlobs() || content.bytes().source() != null)) {
      whenSent =
          () -> {
            var _ = store.files().recordDownload(job, client.name(), List.of(content.digest()));
          };
    }
    return new ContentResource(content.bytes(), client.account(), whenSent).send(answer, range);
  }

  /**
   * Throws if the bytes are corrupt. Content above {@link #MAX_CHECKED_FIRST} is not verified in
   * advance: its first download is aborted when it reaches the corruption, and later ones fail
   * here.
   *
   * @param requireKept throws if the file has been deleted since the request found it, which is no
   *     damage
   */
  private static void check(Bytes bytes, Runnable requireKept) {
    try {
      if (bytes.source() != null) {
        (bytes.size() <= MAX_CHECKED_FIRST ? bytes : bytes.slice(0, 1)).forEachPiece(_ -> {});
      }
    } catch (DamagedDataException damaged) {
      requireKept.run();
      throw new UncheckedIOException(damaged);
    } catch (IOException unavailable) {
      throw new StoreAccessException("a file cannot be read", unavailable);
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
            ? "The job ended as %s and has no result. See its failure for the reason."
                .formatted(job.status())
            : "The job is %s. Retry when it has finished, or follow its events."
                .formatted(job.status()));
  }
}
