package io.grapevine.scraper.api;

import io.grapevine.job.JobId;
import io.grapevine.job.ListTypes;
import io.grapevine.rest.ApiClient;
import io.grapevine.rest.access.Forwardable;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.access.Right;
import io.grapevine.rest.jobs.BatchController;
import io.grapevine.rest.jobs.BatchResultsController;
import io.grapevine.rest.jobs.SubmissionParameters;
import io.grapevine.rest.model.BatchView;
import io.grapevine.rest.model.SubmissionView;
import io.grapevine.scraper.worker.WebScrapeHandler;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.validation.constraints.Min;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Crawls: submit, look up, cancel, read. Only their submission differs from that of a batch. */
@RestController
@RequestMapping(path = CrawlKind.PATH, produces = MediaType.APPLICATION_JSON_VALUE)
final class CrawlController {
  private final CrawlReader reader = new CrawlReader();
  private final BatchController batches;
  private final BatchResultsController results;

  CrawlController(BatchController batches, BatchResultsController results) {
    this.batches = batches;
    this.results = results;
  }

  @PostMapping(consumes = {MediaType.APPLICATION_JSON_VALUE, MediaType.TEXT_PLAIN_VALUE})
  @Requires(Right.SUBMIT)
  ResponseEntity<SubmissionView<BatchView>> submit(
      @RequestBody(required = false) byte @Nullable [] body,
      SubmissionParameters parameters,
      @RequestHeader("Prefer") @Nullable String prefer) {
    return batches.submit(
        body == null ? new byte[0] : body,
        parameters,
        prefer,
        CrawlKind.PATH,
        WebScrapeHandler.TYPE,
        crawl -> reader.read(parameters, crawl));
  }

  @GetMapping("/{id}")
  @Requires(Right.READ)
  @Forwardable
  BatchView find(@PathVariable JobId id) {
    return batches.find(id);
  }

  @PostMapping("/{id}/cancel")
  @Requires(Right.SUBMIT)
  @Forwardable
  @ResponseStatus(HttpStatus.ACCEPTED)
  BatchView cancel(@PathVariable JobId id) {
    return batches.cancel(id);
  }

  @GetMapping(path = "/{id}/results", produces = ListTypes.ITEMS)
  @Requires(Right.READ)
  @Forwardable
  void results(
      @PathVariable JobId id,
      @RequestParam(defaultValue = "false") boolean follow,
      @RequestParam(defaultValue = "false") boolean failed,
      @RequestParam @Min(1) @Nullable Integer after,
      HttpMethod method,
      ApiClient client,
      HttpServletResponse response)
      throws IOException, InterruptedException {
    results.results(id, follow, failed, after, method, client, response);
  }
}
