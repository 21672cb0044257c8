package io.grapevine.scraper.api;

import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.ListTypes;
import io.grapevine.rest.ApiClient;
import io.grapevine.rest.access.Forwardable;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.access.Right;
import io.grapevine.rest.binding.JsonBody;
import io.grapevine.rest.binding.RawJson;
import io.grapevine.rest.binding.RequestBinder;
import io.grapevine.rest.jobs.BatchController;
import io.grapevine.rest.jobs.BatchResultsController;
import io.grapevine.rest.jobs.SubmissionParameters;
import io.grapevine.rest.model.BatchView;
import io.grapevine.rest.model.SubmissionView;
import io.grapevine.scraper.worker.WebScrapeHandler;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.validation.constraints.Min;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.ByteArrayResource;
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
import tools.jackson.databind.node.ObjectNode;

/** Crawls: submit, look up, cancel, read. Only their submission differs from that of a batch. */
@RestController
@RequestMapping(path = CrawlKind.PATH, produces = MediaType.APPLICATION_JSON_VALUE)
final class CrawlController {
  /** The members that the query may have instead of the body. */
  private static final List<String> IN_QUERY = List.of("depth", "maxPages", "scope", "sitemap");

  private final RequestBinder binder;
  private final BatchController batches;
  private final BatchResultsController results;

  CrawlController(RequestBinder binder, BatchController batches, BatchResultsController results) {
    this.binder = binder;
    this.batches = batches;
    this.results = results;
  }

  @PostMapping(consumes = MediaType.APPLICATION_JSON_VALUE)
  @Requires(Right.SUBMIT)
  ResponseEntity<SubmissionView<BatchView>> submit(
      @RequestBody CrawlSubmission crawl,
      SubmissionParameters parameters,
      @RequestHeader("Prefer") @Nullable String prefer) {
    // Binding it again applies the same constraints to the values from the query.
    ObjectNode json = JsonBody.VALUES.valueToTree(crawl);
    parameters
        .query()
        .forEach(
            (name, values) -> {
              if (IN_QUERY.contains(name)) {
                json.putPOJO(
                    name,
                    values[0].matches("0|[1-9][0-9]*|true|false")
                        ? new RawJson(values[0])
                        : values[0]);
              }
            });
    Content pages =
        binder.bind(JsonBody.VALUES.writeValueAsBytes(json), CrawlSubmission.class).toPayload();
    return batches.submit(WebScrapeHandler.TYPE, pages, parameters, prefer, CrawlKind.PATH);
  }

  /** Submits a crawl whose body has one URL on each line. */
  @PostMapping(consumes = MediaType.TEXT_PLAIN_VALUE)
  @Requires(Right.SUBMIT)
  ResponseEntity<SubmissionView<BatchView>> submitLines(
      @RequestBody(required = false) @Nullable ByteArrayResource lines,
      SubmissionParameters parameters,
      @RequestHeader("Prefer") @Nullable String prefer) {
    byte[] text = lines == null ? new byte[0] : lines.getByteArray();
    List<String> urls;
    try (var _ = RequestBinder.reserveFor(text.length)) {
      urls =
          JsonBody.text(text)
              .lines()
              .filter(line -> !line.isBlank())
              .limit(CrawlSubmission.MAX_URLS + 1)
              .toList();
    }
    return submit(new CrawlSubmission(urls, null, null, null, null, null), parameters, prefer);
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
