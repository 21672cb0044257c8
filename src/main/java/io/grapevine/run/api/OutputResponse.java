package io.grapevine.run.api;

import static org.springframework.http.MediaType.APPLICATION_OCTET_STREAM_VALUE;

import io.grapevine.coordination.Consoles;
import io.grapevine.files.Tree;
import io.grapevine.job.BlobId;
import io.grapevine.job.Job;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.ClientConnection;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.files.Trees;
import io.grapevine.rest.jobs.ResponseHeaders;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.work.Console;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * One response with the output of a job: from the worker while the job runs, then from its result.
 * It has the bytes of one attempt. It ends in order only if nothing is missing; else its connection
 * is closed, and the client asks again.
 */
final class OutputResponse {
  /** A peer that forwards the call waits twice as long for the headers. */
  private static final Duration HEADERS_WAIT = Duration.ofSeconds(10);

  /** Only a write shows that the client of a forwarded call has left. */
  private static final Duration FORWARDED_SILENCE = Duration.ofSeconds(50);

  private static final Duration FETCH_WAIT = Duration.ofSeconds(1);

  private final JobWatch watch;
  private final Consoles consoles;
  private final Trees trees;
  private final HttpServletRequest request;
  private final HttpServletResponse response;
  private final boolean isError;
  private final byte[] buffer = new byte[Consoles.PIECE_MAX];

  /** The attempt in which {@link #position} counts; 0 for the one that comes. */
  private int attempt;

  private long position;
  private boolean follows;

  /** Whether the worker has sent all that it had. */
  private boolean isDrained;

  private long sentNanos = System.nanoTime();

  OutputResponse(
      JobWatch watch,
      Consoles consoles,
      Trees trees,
      HttpServletRequest request,
      HttpServletResponse response) {
    this.watch = watch;
    this.consoles = consoles;
    this.trees = trees;
    this.request = request;
    this.response = response;
    this.isError = request.getServletPath().endsWith("/stderr");
  }

  void send(int knownAttempt, long offset, boolean follow)
      throws IOException, InterruptedException {
    attempt = knownAttempt;
    position = offset;
    follows = follow;
    try {
      if (!sendAll()) {
        ClientConnection.of(request).abort();
      }
    } catch (ProblemException problem) {
      if (!response.isCommitted()) {
        throw problem;
      }
      ClientConnection.of(request).abort();
    }
  }

  private boolean sendAll() throws IOException, InterruptedException {
    while (!hasClientLeft()) {
      Job job = watch.get();
      Job.Attempt current = JobWatch.current(job);
      boolean isOver = job.status().isFinal();
      if (current != null && !choose(current.id().number())) {
        return false;
      }
      boolean isWhole;
      if (current == null) {
        isWhole = isOver || !follows;
      } else if (isOver) {
        isWhole = sendStored(job, current.worker());
      } else {
        isDrained = sendLive(current);
        isWhole = isDrained && !follows;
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
        choose(current == null ? next : attempt);
        begin();
      }
      watch.pause();
    }
    return false;
  }

  /** False if the response is for another attempt already. */
  private boolean choose(int number) {
    if (number != attempt) {
      if (response.isCommitted()) {
        return false;
      }
      position = attempt == 0 ? position : 0;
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

  /** False if the worker did not send all. */
  private boolean sendLive(Job.Attempt current) throws IOException {
    Job.Attempt latest = current;
    boolean isReading = true;
    try (Consoles.Output output =
        consoles.read(current.worker(), current.id(), isError, position, follows)) {
      for (int count = output.read(buffer); count >= 0; count = output.read(buffer)) {
        isReading = false;
        begin();
        if (count > 0) {
          response.getOutputStream().write(buffer, 0, count);
          response.flushBuffer();
          position += count;
          sentNanos = System.nanoTime();
        }
        latest = watch.hasChanged() ? JobWatch.current(watch.get()) : latest;
        // The last words of an attempt that has ended still pass.
        boolean isReplaced = latest != null && !latest.id().equals(current.id());
        if (isReplaced || (count == 0 && (latest == null || hasClientLeft()))) {
          return false;
        }
        isReading = true;
      }
      return true;
    } catch (IOException broken) {
      if (isReading) {
        return false;
      }
      throw broken;
    }
  }

  /** False while the files of the result are on their way. */
  private boolean sendStored(Job job, PeerId worker) throws IOException, InterruptedException {
    BlobId outputs = watch.outputs(job).orElse(null);
    if (outputs == null || (position > Console.KEPT_BYTES && isDrained)) {
      return true;
    }
    if (position > Console.KEPT_BYTES) {
      throw ProblemException.of(
          ProblemType.NOT_FOUND,
          "Beyond 1 GiB, only the end of the output is kept. Read it from the offset 1073741824.");
    }
    if (!trees.isResultOf(job, outputs)) {
      throw Trees.notFound();
    }
    Optional<Tree> tree = trees.find(outputs);
    BlobId file =
        tree.flatMap(found -> found.find(isError ? "stderr" : "stdout"))
            .map(Tree.Entry::content)
            .filter(content -> content.size() > position)
            .orElse(null);
    if (tree.isEmpty() || (file != null && !trees.has(outputs, file))) {
      boolean isHere =
          trees.fetch(outputs, List.of(worker, job.requester()), FETCH_WAIT).complete();
      if (isHere && trees.find(outputs).isEmpty()) {
        throw Trees.notFound();
      }
      return false;
    }
    if (file != null && request.getMethod().equals("GET")) {
      begin();
      trees.bytes(outputs, file).slice(position, file.size()).stream()
          .transferTo(response.getOutputStream());
    }
    return true;
  }

  private boolean hasClientLeft() {
    return ClientConnection.of(request).isClosed()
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
