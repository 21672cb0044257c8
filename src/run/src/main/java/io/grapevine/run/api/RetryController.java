package io.grapevine.run.api;

import io.grapevine.cli.client.CommandException;
import io.grapevine.rest.access.AccessProperties;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.run.command.BackgroundRetry;
import java.io.IOException;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Lets the owner of this machine retry a sweep from the page. */
@RestController
final class RetryController {
  /** All calls below this path use the files of the user that the peer runs as. */
  static final String RUNS = "/api/v1/runs/";

  /** A retry that takes longer is sending files, and goes on after the answer. */
  private static final int ANSWER_SECONDS = 20;

  private static final int AT_ONCE_MAX = 4;

  private final Semaphore places = new Semaphore(AT_ONCE_MAX);
  private final BackgroundRetry command;

  RetryController(AccessProperties access) {
    command = new BackgroundRetry(System.getenv(), access.keyFile());
  }

  @PostMapping(RUNS + "{number}/retry")
  @ResponseStatus(HttpStatus.ACCEPTED)
  void retry(@PathVariable int number, @RequestParam UUID batch) throws InterruptedException {
    if (!places.tryAcquire()) {
      throw ProblemException.temporary(
          ProblemType.OVERLOADED, "Other retries are still sending their files. Try again later.");
    }
    FutureTask<Boolean> task =
        new FutureTask<>(
            () -> {
              try {
                command.retry(number, batch.toString());
                return true;
              } finally {
                places.release();
              }
            });
    Thread.ofPlatform().daemon().name("run-retry").start(task);
    try {
      task.get(ANSWER_SECONDS, TimeUnit.SECONDS);
    } catch (TimeoutException sending) {
      // The client sees the new batch when it is there.
    } catch (ExecutionException failed) {
      if (!(failed.getCause() instanceof IOException cause)) {
        throw new IllegalStateException(failed);
      }
      throw ProblemException.of(
          ProblemType.NOT_RETRIED,
          "%s Where the run was started, use: grapevine retry %d"
              .formatted(CommandException.explain(cause).replaceFirst("\\.?$", "."), number));
    }
  }
}
