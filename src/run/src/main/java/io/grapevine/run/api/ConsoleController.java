package io.grapevine.run.api;

import static org.springframework.http.MediaType.APPLICATION_OCTET_STREAM_VALUE;

import io.grapevine.coordination.Caller;
import io.grapevine.job.Job;
import io.grapevine.rest.ClientConnection;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.RestProperties;
import io.grapevine.rest.files.Trees;
import io.grapevine.rest.jobs.JobGate;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.run.channel.ChannelException;
import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.channel.JobChannels;
import io.grapevine.run.console.OutputCursor;
import io.grapevine.run.console.RunInput;
import io.grapevine.run.console.StandardStream;
import io.grapevine.run.job.JobWatch;
import io.grapevine.run.sandbox.Lending;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestAttribute;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/**
 * The standard streams of a run as plain HTTP calls, on the channels {@code output} and {@code
 * input}. The bytes pass through this peer, which stores nothing of them.
 */
@RestController
@RequestMapping("/api/v1/jobs/{id}")
final class ConsoleController {
  /** The header with the number of the attempt whose stream this is. */
  static final String ATTEMPT = "Grapevine-Attempt";

  /** An offset in the name of a channel has at most 18 digits. */
  private static final long OFFSET_LIMIT = 1L << 59;

  private final RequestWatches watches;
  private final JobChannels channels;
  private final Trees trees;
  private final Semaphore streams;

  ConsoleController(
      RequestWatches watches, JobChannels channels, Trees trees, RestProperties properties) {
    this.watches = watches;
    this.channels = channels;
    this.trees = trees;
    this.streams = new Semaphore(properties.eventStreamsMax());
  }

  @GetMapping("/output")
  void readBoth(
      @PathVariable String id,
      @RequestParam(defaultValue = "0") long stdout,
      @RequestParam(defaultValue = "0") long stderr,
      @RequestParam(defaultValue = "0") int attempt,
      @RequestParam(defaultValue = "false") boolean follow,
      HttpServletRequest request,
      HttpServletResponse response)
      throws IOException, InterruptedException {
    OutputCursor from = new OutputCursor(checked("stdout", stdout), checked("stderr", stderr));
    send(id, attempt, from, follow, request, response);
  }

  @GetMapping({"/stdout", "/stderr"})
  void read(
      @PathVariable String id,
      @RequestParam(defaultValue = "0") long offset,
      @RequestParam(defaultValue = "0") int attempt,
      @RequestParam(defaultValue = "false") boolean follow,
      HttpServletRequest request,
      HttpServletResponse response)
      throws IOException, InterruptedException {
    boolean isError = request.getServletPath().endsWith("/stderr");
    StandardStream stream = isError ? StandardStream.STDERR : StandardStream.STDOUT;
    send(
        id, attempt, OutputCursor.of(stream, checked("offset", offset)), follow, request, response);
  }

  private void send(
      String id,
      int attempt,
      OutputCursor from,
      boolean follow,
      HttpServletRequest request,
      HttpServletResponse response)
      throws IOException, InterruptedException {
    enter();
    try (JobWatch job = watches.open(Parameters.jobId(id))) {
      new OutputResponse(job, channels, trees, request, response)
          .send(attempt, from, follow && request.getMethod().equals("GET"));
    } finally {
      streams.release();
    }
  }

  @PostMapping(path = "/stdin", consumes = APPLICATION_OCTET_STREAM_VALUE)
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void write(
      @PathVariable String id,
      @RequestParam @Nullable Long offset,
      @RequestParam(defaultValue = "0") int attempt,
      @RequestParam(defaultValue = "false") boolean end,
      @RequestBody byte @Nullable [] body,
      @RequestAttribute(JobGate.CALLER) Caller caller,
      HttpServletRequest request,
      HttpServletResponse response)
      throws InterruptedException {
    Input input = new Input(body == null ? new byte[0] : body, end);
    input.offset = offset == null ? Input.APPEND : checked("offset", offset);
    enter();
    try (JobWatch job = watches.open(Parameters.jobId(id))) {
      // The readers of a job may follow it, but may not tell its command what to do.
      if (!caller.mayDirect(job.get().spec())) {
        throw ProblemException.of(
            ProblemType.RIGHT_MISSING, "Only the client that submitted a job may send it input.");
      }
      response.setIntHeader(ATTEMPT, feed(job, attempt, input, ClientConnection.of(request)));
    } finally {
      streams.release();
    }
  }

  /** Waits until the command has taken the input. Returns the number of the attempt. */
  private int feed(JobWatch watch, int wanted, Input input, ClientConnection client)
      throws InterruptedException {
    int number = wanted;
    while (!client.isClosed()) {
      Job job = watch.get();
      Job.Attempt attempt = JobWatch.current(job);
      if (job.status().isFinal()) {
        throw closed("The job is over.");
      } else if (!job.spec().type().equals(Lending.TYPE)) {
        throw closed("Only a command takes input.");
      } else if (attempt != null && number != 0 && number != attempt.id().number()) {
        throw closed("The command has started again. Send its input from the beginning.");
      } else if (attempt != null) {
        try (JobChannel channel = watch.open(channels, attempt, RunInput.CHANNEL)) {
          number = attempt.id().number();
          input.sendOver(channel);
          return number;
        } catch (IOException broken) {
          if (broken instanceof ChannelException refusal && !refusal.isTemporary()) {
            throw closed(String.valueOf(refusal.getMessage()));
          }
        }
      }
      watch.pause();
    }
    throw OutputResponse.unreachable();
  }

  /** The body of one call. */
  private static final class Input {
    static final long APPEND = -1;

    private final byte[] bytes;
    private final boolean isLast;
    private long offset;

    Input(byte[] bytes, boolean isLast) {
      this.bytes = bytes;
      this.isLast = isLast;
    }

    /** Skips the bytes that the worker has, so it can be repeated. */
    void sendOver(JobChannel channel) throws IOException {
      DataInputStream confirmations = new DataInputStream(channel.input());
      long confirmed = confirmations.readLong();
      offset = offset == APPEND ? confirmed : offset;
      if (confirmed < offset) {
        throw new ChannelException("The input has only %s bytes so far.".formatted(confirmed));
      }
      int skipped = (int) Math.min(confirmed - offset, bytes.length);
      channel.output().write(bytes, skipped, bytes.length - skipped);
      if (isLast) {
        channel.closeWrite();
        confirmations.transferTo(OutputStream.nullOutputStream());
        return;
      }
      while (confirmed < offset + bytes.length) {
        confirmed = confirmations.readLong();
      }
    }
  }

  private static long checked(String parameter, long offset) {
    if (offset < 0 || offset > OFFSET_LIMIT) {
      throw Parameters.wrong(parameter, "must be a number of bytes, from 0");
    }
    return offset;
  }

  private void enter() {
    if (!streams.tryAcquire()) {
      throw ProblemException.temporary(
          ProblemType.TOO_MANY_STREAMS, "Too many clients follow or feed jobs. Retry later.");
    }
  }

  private static ProblemException closed(String detail) {
    return ProblemException.of(ProblemType.INPUT_CLOSED, detail);
  }
}
