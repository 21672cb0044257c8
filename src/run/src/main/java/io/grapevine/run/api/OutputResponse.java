package io.grapevine.run.api;

import static org.springframework.http.MediaType.APPLICATION_OCTET_STREAM_VALUE;

import io.grapevine.job.Job;
import io.grapevine.rest.ClientConnection;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.files.Trees;
import io.grapevine.rest.jobs.ResponseHeaders;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.run.channel.JobChannels;
import io.grapevine.run.console.OutputCursor;
import io.grapevine.run.console.OutputRecord;
import io.grapevine.run.console.StandardStream;
import io.grapevine.run.job.JobOutput;
import io.grapevine.run.job.JobWatch;
import io.grapevine.run.sandbox.Lending;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;

/**
 * One response with the output of a job: from the worker while the job runs, then from its result.
 * It has the bytes of one attempt. It ends in order only if nothing is missing; else its connection
 * is closed, and the client asks again. One output is sent as it is, and both as {@link
 * OutputRecord}s.
 */
final class OutputResponse implements JobOutput.Sink {
  /** A peer that forwards the call waits twice as long for the headers. */
  private static final Duration HEADERS_WAIT = Duration.ofSeconds(10);

  /** Only a write shows that the client of a forwarded call has left. */
  private static final Duration FORWARDED_SILENCE = Duration.ofSeconds(50);

  private final JobWatch watch;
  private final JobChannels channels;
  private final Trees trees;
  private final HttpServletRequest request;
  private final HttpServletResponse response;

  /** The attempt in which the client's position counts; 0 for the one that comes. */
  private int attempt;

  private boolean follows;

  private long sentNanos = System.nanoTime();

  OutputResponse(
      JobWatch watch,
      JobChannels channels,
      Trees trees,
      HttpServletRequest request,
      HttpServletResponse response) {
    this.watch = watch;
    this.channels = channels;
    this.trees = trees;
    this.request = request;
    this.response = response;
  }

  void send(int knownAttempt, OutputCursor from, boolean follow)
      throws IOException, InterruptedException {
    attempt = knownAttempt;

    follows = follow;
    try {
      if (!sendAll(new JobOutput(watch, channels, trees, from, this))) {
        ClientConnection.of(request).abort();
      }
    } catch (ProblemException problem) {
      if (!response.isCommitted()) {
        throw problem;
      }
      ClientConnection.of(request).abort();
    }
  }

  private boolean sendAll(JobOutput output) throws IOException, InterruptedException {
    while (!hasLeft()) {
      Job job = watch.get();
      Job.Attempt current = JobWatch.current(job);
      boolean isOver = job.status().isFinal();
      if (current != null && !choose(current.id().number(), output)) {
        return false;
      }
      boolean isWhole;
      if (current == null || !job.spec().type().equals(Lending.TYPE)) {
        isWhole = isOver || !follows;
      } else {
        isWhole = output.copy(job, current, follows);
      }
      if (isWhole) {
        begin();
        return true;
      }
      if (!response.isCommitted() && isSilentFor(HEADERS_WAIT)) {
        if (!follows && !isOver) {
          throw unreachable();
        }
        // While the job waits, the headers name the attempt that comes next.
        int next =
            job.liveAttempt().map(one -> one.id().number()).orElse(job.attempts().size() + 1);
        choose(current == null ? next : attempt, output);
        begin();
      }
      watch.pause();
    }
    return false;
  }

  /** False if the response is for another attempt already. */
  private boolean choose(int number, JobOutput output) {
    if (number != attempt) {
      if (response.isCommitted()) {
        return false;
      }
      if (attempt != 0) {
        output.rewind();
      }
      attempt = number;
    }
    return true;
  }

  private void begin() throws IOException {
    if (!response.isCommitted()) {
      ResponseHeaders.sandbox(response);
      ResponseHeaders.disableBuffering(response);
      response.setContentType(APPLICATION_OCTET_STREAM_VALUE);
      response.setIntHeader(ConsoleController.ATTEMPT, attempt);
      response.flushBuffer();
    }
  }

  @Override
  public void connected() throws IOException {
    begin();
  }

  @Override
  public void write(OutputRecord record, OutputCursor after, boolean isLive) throws IOException {
    begin();
    boolean isFramed = after.wants(StandardStream.STDOUT) && after.wants(StandardStream.STDERR);
    if (isFramed) {
      record.writeTo(response.getOutputStream());
    } else {
      record.writeBodyTo(response.getOutputStream());
    }
    if (isFramed || record.length() > 0) {
      sentNanos = System.nanoTime();
    }
    if (isLive) {
      response.flushBuffer();
    }
  }

  /** A client that has asked with HEAD has all that it wants once the headers are out. */
  @Override
  public boolean hasLeft() {
    return (response.isCommitted() && !request.getMethod().equals("GET"))
        || ClientConnection.of(request).isClosed()
        || (Access.isForwarded(request) && isSilentFor(FORWARDED_SILENCE));
  }

  private boolean isSilentFor(Duration time) {
    return System.nanoTime() - sentNanos > time.toNanos();
  }

  static ProblemException unreachable() {
    return ProblemException.temporary(
        ProblemType.PEER_UNREACHABLE, "The worker of the job does not answer. Retry later.");
  }
}
