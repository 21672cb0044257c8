package io.grapevine.run.api;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.UsageException;
import io.grapevine.job.JobId;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.run.lifecycle.Runs;
import io.grapevine.run.store.Run;
import io.grapevine.run.store.User;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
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

  private final Runs runs;

  RetryController(Runs runs) {
    this.runs = runs;
  }

  /** It uses the directory, the locale and the umask of the run's last start. */
  @PostMapping(RUNS + "{number}/retry")
  @ResponseStatus(HttpStatus.ACCEPTED)
  void retry(@PathVariable int number, @RequestParam UUID batch) {
    try {
      // Numbers count for each machine, so only the batch proves that it is the same run.
      Run run =
          runs.store()
              .find(number)
              .filter(it -> new JobId(batch).equals(it.job()))
              .orElseThrow(
                  () ->
                      new CommandException(
                          "This run was started on another machine, or it has been retried"
                              + " meanwhile."));
      List<Integer> items = runs.itemsToRetry(run);
      if (!items.isEmpty()) {
        User user = run.launch().user();
        Run.Launch launch =
            new Run.Launch(UUID.randomUUID().toString(), items, true, user, Run.Streams.DETACHED);
        runs.retry(run, new JobId(batch), launch, variables(run, user));
        awaitStart(run);
      }
    } catch (IOException failed) {
      throw ProblemException.of(
          ProblemType.NOT_RETRIED,
          "%s Where the run was started, use: grapevine retry %d"
              .formatted(CommandException.explain(failed).replaceFirst("\\.?$", "."), number));
    }
  }

  private static Map<String, String> variables(Run run, User user) throws CommandException {
    try {
      return run.request().variables(user.terminal());
    } catch (UsageException unknown) {
      throw new CommandException("The values of its --env were erased.");
    }
  }

  private static void awaitStart(Run run) throws IOException {
    CompletableFuture<Boolean> started = new CompletableFuture<>();
    Runnable check =
        () -> {
          if (run.job() != null || run.isClosed()) {
            started.complete(true);
          }
        };
    try (var _ = run.listen(check)) {
      check.run();
      started.completeOnTimeout(false, ANSWER_SECONDS, TimeUnit.SECONDS).join();
    }
    Run.Ending ending = run.ending();
    if (ending != null && run.job() == null) {
      throw new CommandException(ending.report().lines().findFirst().orElse(""));
    }
  }
}
