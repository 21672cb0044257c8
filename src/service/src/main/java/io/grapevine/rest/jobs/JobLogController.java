package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.store.JobReader;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.LogPiece;
import io.grapevine.rest.ApiClient;
import io.grapevine.rest.ClientConnection;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.validation.constraints.Min;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpMethod;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/**
 * Serves a job's log. The log is read from the store, so any requester that shares the store can
 * stream it.
 */
@RestController
final class JobLogController {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(400);

  /**
   * The number of poll intervals after which a waiting job is read again, in case a notification
   * was lost.
   */
  private static final int POLLS_WHILE_WAITING = 40;

  private final CoordinationService service;
  private final JobReader store;
  private final EventStreams streams;

  JobLogController(CoordinationService service, JobReader store, EventStreams streams) {
    this.service = service;
    this.store = store;
    this.streams = streams;
  }

  @GetMapping(JobController.PATH + "/{id}/log")
  @Requires(AccessLevel.READ)
  void log(
      @PathVariable JobId id,
      @RequestParam @Min(1) @Nullable Integer attempt,
      @RequestParam(defaultValue = "false") boolean follow,
      HttpMethod method,
      ApiClient client,
      ClientConnection connection,
      HttpServletResponse response)
      throws IOException, InterruptedException {
    Job job = store.find(id).orElseThrow(() -> Parameters.jobNotFound(id.toString()));
    boolean follows = follow && !method.equals(HttpMethod.HEAD);
    // Start with one permit, so that a change between the read above and the start of the watch is
    // not missed.
    Semaphore changes = new Semaphore(1);
    try (var _ = follows ? streams.reserve(client) : null;
        var _ = follows ? service.watch(id, _ -> changes.release()) : null) {
      response.setContentType("text/plain;charset=UTF-8");
      ResponseHeaders.sandbox(response);
      ResponseHeaders.disableBuffering(response);
      Cursor cursor = new Cursor(attempt, response.getOutputStream());
      while (job != null && cursor.sendNewOutput(job) && follows) {
        response.flushBuffer();
        int polls = job.openAttempt().isPresent() ? 1 : POLLS_WHILE_WAITING;
        do {
          if (connection.isClosed() || !streams.isRunning()) {
            connection.abort();
            return;
          }
        } while (!changes.tryAcquire(POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)
            && --polls > 0);
        changes.drainPermits();
        job = store.find(id).orElse(null);
      }
    }
  }

  /** A client's read position in the log. */
  private final class Cursor {
    private final @Nullable Integer only;
    private final OutputStream out;
    private int award;
    private int attempt;
    private long position;
    private boolean isWithinLine;

    Cursor(@Nullable Integer only, OutputStream out) {
      this.only = only;
      this.out = out;
    }

    /** Sends the new log output, and returns whether more may follow. */
    boolean sendNewOutput(Job job) throws IOException {
      for (Job.Attempt each : job.attempts()) {
        int next = each.id().number();
        if (each.mayHaveStarted() && next >= award && (only == null || only == each.number())) {
          Optional<LogPiece> piece = store.logs().read(each.id(), next == award ? position : 0);
          if (piece.isPresent()) {
            send(each.number(), piece.get());
            award = next;
          }
          if (only != null && each.end() != null) {
            return false;
          }
        }
      }
      return !job.status().isFinal();
    }

    private void send(int number, LogPiece piece) throws IOException {
      if (attempt > 0 && number > attempt) {
        out.write(
            ((isWithinLine ? "\n" : "") + "--- attempt " + number + " ---\n").getBytes(UTF_8));
      }
      // Decoding replaces any invalid UTF-8 that the worker has sent.
      String text = piece.text().text();
      out.write(text.getBytes(UTF_8));
      attempt = number;
      position = piece.end();
      isWithinLine = !text.endsWith("\n");
    }
  }
}
