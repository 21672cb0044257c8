package io.grapevine.rest.jobs;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.LiveJob;
import io.grapevine.coordination.LiveJob.Step;
import io.grapevine.job.Bytes;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.ClientConnection;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.rest.problem.ProblemWriter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/**
 * Sends the output of live jobs to their clients as it comes, each on the thread of its request.
 * Until the first piece, a failure is a problem with its own status. After that, it is an error
 * event, or the connection breaks. A client that disconnects cancels its job.
 */
@Component
public final class LiveResponses {
  /** How often a silent connection is checked. */
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(250);

  private final CoordinationService service;

  LiveResponses(CoordinationService service) {
    this.service = service;
  }

  /**
   * Sends the output of a job that was just submitted. Returns when the job is over, or cancelled
   * because the client has gone.
   *
   * @param beforeOutput is called several times a second until output comes, with the time that has
   *     passed; an exception cancels the job
   * @throws ProblemException if the job fails before its first output
   * @throws IOException if the client is gone
   */
  public void send(
      JobId job,
      Consumer<Duration> beforeOutput,
      HttpServletRequest request,
      HttpServletResponse response)
      throws IOException {
    response.setHeader("Grapevine-Job", job.toString());
    ClientConnection client = ClientConnection.of(request);
    Duration silence = Duration.ZERO;
    Bytes latest = null;
    try (LiveJob live = service.follow(job)) {
      while (!client.isClosed()) {
        switch (live.next(CHECK_INTERVAL).orElse(null)) {
          case Step.Output(PeerId worker, String mediaType, Bytes piece) -> {
            if (latest == null) {
              begin(worker, mediaType, response);
            }
            latest = piece;
            write(piece, response);
          }
          case Step.Over(Job ended, Content result) when ended.status() == JobStatus.SUCCEEDED -> {
            if (latest == null && result != null) {
              begin(ended.worker(), result.mediaType(), response);
              response.setContentLengthLong(result.size());
              write(result.bytes(), response);
            }
            return;
          }
          case Step.Over(Job ended, _) -> {
            ProblemException problem = problem(ended);
            if (latest == null) {
              throw problem;
            }
            if (!endsLine(latest) || !ProblemWriter.writeInStream(request, response, problem)) {
              client.abort();
            }
            return;
          }
          case null -> {
            if (latest == null) {
              silence = silence.plus(CHECK_INTERVAL);
              beforeOutput.accept(silence);
            }
          }
        }
      }
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      client.abort();
    }
  }

  private void begin(@Nullable PeerId worker, String mediaType, HttpServletResponse response) {
    if (worker != null) {
      response.setHeader("Grapevine-Worker", service.names().label(worker));
    }
    response.setContentType(ResponseHeaders.contentType(mediaType).toString());
    ResponseHeaders.sandbox(response);
    ResponseHeaders.disableBuffering(response);
  }

  private static void write(Bytes piece, HttpServletResponse response) throws IOException {
    OutputStream out = response.getOutputStream();
    piece.stream().transferTo(out);
    out.flush();
  }

  private static boolean endsLine(Bytes piece) {
    return piece.size() > 0 && piece.array()[piece.heapSize() - 1] == '\n';
  }

  private static ProblemException problem(Job job) {
    Outcome outcome = job.outcome();
    Failure failure = outcome == null ? null : outcome.failure();
    if (failure == null) {
      return ProblemException.temporary(
          ProblemType.NOT_ACCEPTING, "This peer is stopping. Retry at another peer.");
    }
    return switch (job.status()) {
      case REFUSED ->
          failure.retryAfter() == null
              ? ProblemException.temporary(ProblemType.JOB_REFUSED, failure.detail())
              : ProblemException.temporary(
                  ProblemType.JOB_REFUSED, failure.detail(), failure.retryAfter());
      case EXPIRED -> ProblemException.of(ProblemType.JOB_EXPIRED, failure.detail());
      default ->
          ProblemException.of(
              failure.code() == FailureCode.INPUT_REJECTED
                  ? ProblemType.JOB_REJECTED
                  : ProblemType.JOB_FAILED,
              failure.detail());
    };
  }
}
