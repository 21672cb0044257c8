package io.grapevine.run.api;

import static org.springframework.http.MediaType.APPLICATION_OCTET_STREAM_VALUE;

import io.grapevine.coordination.Caller;
import io.grapevine.coordination.Consoles;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.rest.ClientConnection;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.RestProperties;
import io.grapevine.rest.files.Trees;
import io.grapevine.rest.jobs.JobGate;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Arrays;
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

/** The standard streams of a job. They pass through this peer, which stores nothing of them. */
@RestController
@RequestMapping("/api/v1/jobs/{id}")
final class ConsoleController {
  /** The header with the number of the attempt whose stream this is. */
  static final String ATTEMPT = "Grapevine-Attempt";

  private final CoordinationService service;
  private final Consoles consoles;
  private final Trees trees;
  private final Semaphore streams;

  ConsoleController(
      CoordinationService service, Consoles consoles, Trees trees, RestProperties properties) {
    this.service = service;
    this.consoles = consoles;
    this.trees = trees;
    this.streams = new Semaphore(properties.eventStreamsMax());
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
    requireNotNegative(offset);
    enter();
    try (JobWatch job = new JobWatch(service, Parameters.jobId(id))) {
      new OutputResponse(job, consoles, trees, request, response)
          .send(attempt, offset, follow && request.getMethod().equals("GET"));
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
    requireNotNegative(offset == null ? 0 : offset);
    byte[] bytes = body == null ? new byte[0] : body;
    JobId jobId = Parameters.jobId(id);
    enter();
    try (JobWatch job = new JobWatch(service, jobId)) {
      requireSubmitter(job.get(), caller);
      int number = attempt;
      int done = 0;
      do {
        int next = Math.min(bytes.length, done + Consoles.PIECE_MAX);
        Consoles.Input input =
            new Consoles.Input(
                offset == null ? Consoles.Input.APPEND : offset + done,
                Arrays.copyOfRange(bytes, done, next),
                end && next == bytes.length);
        number = feed(job, number, input, ClientConnection.of(request));
        done = next;
      } while (done < bytes.length);
      response.setIntHeader(ATTEMPT, number);
    } finally {
      streams.release();
    }
  }

  /** Waits until the command has started and has room. Returns the number of the attempt. */
  private int feed(JobWatch watch, int wanted, Consoles.Input input, ClientConnection client)
      throws InterruptedException {
    while (!client.isClosed()) {
      Job job = watch.get();
      Job.Attempt attempt = JobWatch.current(job);
      if (job.status().isFinal()) {
        throw closed("The job is over.");
      }
      if (attempt != null) {
        if (wanted != 0 && wanted != attempt.id().number()) {
          throw closed("The command has started again. Send its input from the beginning.");
        }
        Consoles.Intake intake;
        try {
          intake = consoles.write(attempt.worker(), attempt.id(), input);
        } catch (IOException broken) {
          // The bytes may have arrived, and only an offset keeps them from arriving twice.
          if (input.offset() == Consoles.Input.APPEND) {
            break;
          }
          intake = Consoles.Intake.LATER;
        }
        if (intake == Consoles.Intake.ACCEPTED) {
          return attempt.id().number();
        } else if (intake == Consoles.Intake.CLOSED) {
          throw closed("The job takes no input at this offset, or its input is closed.");
        }
      }
      watch.pause();
    }
    throw OutputResponse.unreachable();
  }

  /** The readers of a job may follow it, but may not tell its command what to do. */
  private static void requireSubmitter(Job job, Caller caller) {
    if (!caller.mayDirect(job.spec())) {
      throw ProblemException.of(
          ProblemType.RIGHT_MISSING, "Only the client that submitted a job may send it input.");
    }
  }

  private static void requireNotNegative(long offset) {
    if (offset < 0 || offset > Long.MAX_VALUE / 2) {
      throw Parameters.wrong("offset", "must be a number of bytes, from 0");
    }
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
