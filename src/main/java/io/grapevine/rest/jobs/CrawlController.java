package io.grapevine.rest.jobs;

import io.grapevine.rest.Parameters;
import io.grapevine.rest.model.BatchView;
import jakarta.servlet.http.HttpServletRequest;
import org.jspecify.annotations.Nullable;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Submits crawls. {@link BatchController} has the other calls. */
@RestController
@RequestMapping(path = CrawlController.PATH, produces = MediaType.APPLICATION_JSON_VALUE)
final class CrawlController {
  static final String PATH = "/api/v1/crawls";

  private final Submissions submissions;
  private final SubmissionReader reader;
  private final BatchController batches;

  CrawlController(Submissions submissions, SubmissionReader reader, BatchController batches) {
    this.submissions = submissions;
    this.reader = reader;
    this.batches = batches;
  }

  @PostMapping(consumes = {MediaType.APPLICATION_JSON_VALUE, MediaType.TEXT_PLAIN_VALUE})
  ResponseEntity<BatchView> submit(
      HttpServletRequest request,
      @RequestBody(required = false) byte @Nullable [] body,
      @RequestHeader("Idempotency-Key") @Nullable String idempotencyKey,
      @RequestHeader("Prefer") @Nullable String prefer) {
    return submissions.submit(
        reader.crawl(
            request,
            body == null ? new byte[0] : body,
            submissions.client(request),
            Parameters.idempotencyKey(idempotencyKey)),
        request.getContextPath() + PATH,
        prefer,
        batches::view,
        batches::bare);
  }
}
