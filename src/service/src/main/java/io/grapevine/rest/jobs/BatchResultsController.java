package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.store.JobReader;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.coordination.tree.JoinedResults;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.ListTypes;
import io.grapevine.job.data.JsonText;
import io.grapevine.job.data.LineSeparators;
import io.grapevine.limits.Comparables;
import io.grapevine.rest.ApiClient;
import io.grapevine.rest.ClientConnection;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.validation.constraints.Min;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.Reader;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpMethod;
import org.springframework.util.StreamUtils;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Streams the results of a batch's items, or of any parent's children, in completion order. */
@RestController
final class BatchResultsController {
  private static final Duration FIRST_INTERVAL = Duration.ofMillis(50);
  private static final Duration LONGEST_INTERVAL = Duration.ofSeconds(2);

  private final CoordinationService service;
  private final JobReader store;
  private final EventStreams streams;

  BatchResultsController(CoordinationService service, JobReader store, EventStreams streams) {
    this.service = service;
    this.store = store;
    this.streams = streams;
  }

  @GetMapping(path = BatchController.PATH + "/{id}/results", produces = ListTypes.ITEMS)
  @Requires(AccessLevel.READ)
  void results(
      @PathVariable JobId id,
      @RequestParam(defaultValue = "false") boolean follow,
      @RequestParam(defaultValue = "false") boolean failed,
      @RequestParam @Min(1) @Nullable Integer after,
      HttpMethod method,
      ApiClient client,
      ClientConnection connection,
      HttpServletResponse response)
      throws IOException, InterruptedException {
    Job parent =
        store
            .find(id)
            .filter(it -> it.spec().isBatch() || it.isParent())
            .orElseThrow(() -> Parameters.batchNotFound(id.toString()));
    int sent = after == null ? 0 : store.trees().sequenceOf(id, after);
    try (var _ = streams.reserve(client)) {
      response.setContentType(ListTypes.ITEMS);
      ResponseHeaders.sandbox(response);
      // A HEAD response has no body, so a stream that waits for new results would never notice that
      // the client has disconnected.
      if (follow && !method.equals(HttpMethod.HEAD)) {
        ResponseHeaders.disableBuffering(response);
        follow(parent, sent, failed, connection, response.getOutputStream());
      } else {
        var _ = writeAfter(id, sent, failed, response.getOutputStream());
      }
    }
    // A parent is deleted before its children, so no line is missing if it still exists.
    if (store.find(id).isEmpty()) {
      if (!response.isCommitted()) {
        throw Parameters.batchNotFound(id.toString());
      }
      connection.abort();
    }
  }

  /**
   * Polls the store for new results, backing off exponentially while there are none. Sends empty
   * lines as keep-alives.
   */
  private void follow(
      Job parent, int after, boolean onlyFailures, ClientConnection connection, OutputStream out)
      throws IOException, InterruptedException {
    Duration interval = FIRST_INTERVAL;
    long beatAt = System.nanoTime() + streams.heartbeat.toNanos();
    int sent = after;
    for (Job job = parent; job != null; job = service.await(parent.id(), interval).orElse(null)) {
      int before = sent;
      sent = writeAfter(parent.id(), sent, onlyFailures, out);
      if (job.status().isFinal()) {
        return;
      }
      if (connection.isClosed()) {
        connection.abort();
        return;
      }
      if (!streams.isRunning()) {
        throw new IOException("this peer is shutting down before the batch has finished");
      }
      if (System.nanoTime() - beatAt >= 0) {
        beatAt = System.nanoTime() + streams.heartbeat.toNanos();
        out.write('\n');
      }
      out.flush();
      interval =
          sent > before
              ? FIRST_INTERVAL
              : Comparables.min(interval.multipliedBy(2), LONGEST_INTERVAL);
    }
  }

  /**
   * Writes the results after the given sequence number, and returns the last sequence number read.
   */
  private int writeAfter(JobId parent, int after, boolean onlyFailures, OutputStream out)
      throws IOException {
    int sent = after;
    for (List<JobTrees.Ended> page = store.trees().endedAfter(parent, sent);
        !page.isEmpty();
        page = store.trees().endedAfter(parent, sent)) {
      for (JobTrees.Ended child : page) {
        if (!onlyFailures || child.failure() != null) {
          write(child, out);
        }
        sent = child.sequence();
      }
    }
    return sent;
  }

  private void write(JobTrees.Ended child, OutputStream out) throws IOException {
    write("{\"item\":" + child.place(), out);
    Failure failure = child.failure();
    if (failure != null) {
      write(
          ",\"failure\":{\"code\":\"%s\",\"detail\":%s,\"retryable\":%s}"
              .formatted(failure.code(), JsonText.quoted(failure.detail()), failure.retryable()),
          out);
    } else {
      write(child.job(), child.result().get(), out);
    }
    write("}\n", out);
  }

  private void write(JobId job, Content result, OutputStream out) throws IOException {
    boolean isReadable = !result.isComposite() && !store.files().isAnyGone(job, result);
    if (isReadable && JoinedResults.isValue(result)) {
      write(",\"result\":", out);
      // The decoder never splits a character between two reads.
      Reader text = new InputStreamReader(result.bytes().stream(), UTF_8);
      char[] piece = new char[Math.clamp(result.size(), 2, 8_192)];
      for (int count = text.read(piece); count >= 0; count = text.read(piece)) {
        write(new String(piece, 0, count).replace('\n', ' ').replace('\r', ' '), out);
      }
    } else if (!isReadable || result.bytes().isLarge()) {
      write(",\"job\":\"" + job + "\"", out);
    } else {
      write(result.fileName().map(name -> ",\"name\":" + JsonText.quoted(name)).orElse(""), out);
      write(",\"mediaType\":" + JsonText.quoted(result.mediaType()) + ",\"base64\":\"", out);
      try (OutputStream base64 = Base64.getEncoder().wrap(StreamUtils.nonClosing(out))) {
        result.bytes().stream().transferTo(base64);
      }
      write("\"", out);
    }
  }

  private static void write(String text, OutputStream out) throws IOException {
    out.write(LineSeparators.escape(text.getBytes(UTF_8)));
  }
}
