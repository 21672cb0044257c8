package io.grapevine.rest;

import io.grapevine.coordination.BatchResults;
import io.grapevine.coordination.BatchService;
import io.grapevine.job.BatchItem;
import io.grapevine.job.JobId;
import io.grapevine.job.ShareFormat;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.rest.problem.Problems;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.Parameter;
import io.swagger.v3.oas.annotations.media.Content;
import io.swagger.v3.oas.annotations.media.Schema;
import io.swagger.v3.oas.annotations.responses.ApiResponse;
import io.swagger.v3.oas.annotations.tags.Tag;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpMethod;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/**
 * Streams the results of the items of a batch. One share is in memory at a time; the next one is
 * read from the journal when the client has the last.
 */
@RestController
@Tag(name = "batches")
final class BatchResultsController {

  /** Longest wait for memory that other clients use. */
  private static final Duration WAIT_MAX = Duration.ofSeconds(20);

  private final BatchService batches;
  private final Semaphore streams;
  private final Duration pause;
  private final ResultMemoryLimiter limiter;

  BatchResultsController(BatchService batches, RestProperties properties) {
    this.batches = batches;
    this.streams = new Semaphore(properties.eventStreamsMax());
    this.pause = properties.eventStreamHeartbeat();
    this.limiter = new ResultMemoryLimiter(properties.bodiesMax().toBytes(), WAIT_MAX);
  }

  @GetMapping(
      path = {BatchController.PATH + "/{id}/results", CrawlController.PATH + "/{id}/results"},
      produces = ShareFormat.ITEMS_MEDIA_TYPE)
  @Operation(
      operationId = "getBatchResults",
      summary = "Read the results of the items",
      description =
          "One line for each item that is over, in the order in which workers returned their"
              + " shares: {\"item\":7,\"result\":…},"
              + " {\"item\":7,\"mediaType\":\"…\",\"base64\":\"…\"} if the result is not JSON, or"
              + " {\"item\":7,\"failure\":{…}}. Items are counted from 1. A page of a"
              + " crawl without a result has its url too.",
      responses =
          @ApiResponse(
              responseCode = "200",
              description = "The lines.",
              content =
                  @Content(
                      mediaType = ShareFormat.ITEMS_MEDIA_TYPE,
                      schema = @Schema(type = "string"))))
  @Problems({
    ProblemType.BATCH_NOT_FOUND,
    ProblemType.INVALID_REQUEST,
    ProblemType.OVERLOADED,
    ProblemType.REQUESTER_UNREACHABLE,
    ProblemType.TOO_MANY_STREAMS
  })
  void results(
      @PathVariable @Schema(format = "uuid") String id,
      @Parameter(description = "true: continue until the end, with an empty line now and then.")
          @Schema(type = "boolean", defaultValue = "false")
          @RequestParam(defaultValue = "false")
          boolean follow,
      @Parameter(description = "true: only the items that failed.")
          @Schema(type = "boolean", defaultValue = "false")
          @RequestParam(defaultValue = "false")
          boolean failed,
      @Parameter(
              description =
                  "Item of the last line that the client has, to get only the lines after it. All"
                      + " lines come again if the peer has restarted since, or if the batch ended"
                      + " long ago.")
          @Schema(type = "integer", minimum = "1")
          @RequestParam
          @Nullable String after,
      HttpServletRequest request,
      @Parameter(hidden = true) HttpServletResponse response)
      throws IOException, InterruptedException {
    int last = after == null ? 0 : (int) Parameters.number("after", after, 1, BatchItem.NUMBER_MAX);
    send(
        JobId.parse(id)
            .flatMap(batch -> batches.results(batch, last))
            .map(all -> failed ? new FailedItems(all) : all)
            .orElseThrow(() -> Parameters.batchNotFound(id)),
        // Nothing is written to such a client, so its stream would not notice that it has left.
        follow && !request.getMethod().equals(HttpMethod.HEAD.name()),
        response);
  }

  void send(BatchResults results, boolean follow, HttpServletResponse response)
      throws IOException, InterruptedException {
    if (!streams.tryAcquire()) {
      throw ProblemException.temporary(
          ProblemType.TOO_MANY_STREAMS, "Too many clients read batch results. Retry later.");
    }
    try {
      response.setContentType(ShareFormat.ITEMS_MEDIA_TYPE);
      response.setHeader("X-Content-Type-Options", "nosniff");
      if (follow) {
        EventStreams.sendAtOnce(response);
        response.flushBuffer();
      }
      write(results, follow, response.getOutputStream());
    } finally {
      streams.release();
    }
  }

  private void write(BatchResults results, boolean follow, OutputStream out)
      throws IOException, InterruptedException {
    results.await(follow ? pause : Duration.ZERO);
    Optional<Integer> written = limiter.writeNext(results, out);
    while (written.isPresent() && (follow || written.get() > 0 || !results.isCaughtUp())) {
      if (results.isCaughtUp()) {
        if (written.get() == 0) {
          out.write('\n');
        }
        out.flush();
      }
      results.await(follow ? pause : Duration.ZERO);
      written = limiter.writeNext(results, out);
    }
    out.flush();
  }
}
