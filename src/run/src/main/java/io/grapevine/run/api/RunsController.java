package io.grapevine.run.api;

import static org.springframework.http.MediaType.APPLICATION_JSON_VALUE;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.UsageException;
import io.grapevine.job.JobId;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.model.PageView;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.run.command.RunJson;
import io.grapevine.run.console.StandardStream;
import io.grapevine.run.lifecycle.Runs;
import io.grapevine.run.receive.ItemLogs;
import io.grapevine.run.store.Run;
import io.grapevine.run.store.User;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Lets the owner of this machine see their runs, and retry a sweep. */
@RestController
final class RunsController {
  /** All calls at and below this path use the files of the user that the peer runs as. */
  static final String RUNS = "/api/v1/runs";

  /** A retry that takes longer is sending files, and goes on after the answer. */
  private static final int ANSWER_SECONDS = 20;

  private static final int LIMIT_MAX = 100;
  private static final int LOG_BYTES_MAX = 50_000;

  private final Runs runs;

  RunsController(Runs runs) {
    this.runs = runs;
  }

  @GetMapping(path = RUNS, produces = APPLICATION_JSON_VALUE)
  PageView<RunJson> list(
      @RequestParam(defaultValue = Parameters.LIMIT_DEFAULT) @Min(1) @Max(LIMIT_MAX) int limit,
      @RequestParam(defaultValue = "") String cursor) {
    if (!cursor.matches("[0-9]{0,9}")) {
      throw Parameters.wrong("cursor", "must be the nextCursor of an earlier page");
    }
    int before = cursor.isEmpty() ? Integer.MAX_VALUE : Integer.parseInt(cursor);
    List<Integer> numbers = List.copyOf(runs.store().all().headSet(before).reversed());
    return new PageView<>(
        numbers.stream()
            .limit(limit)
            .flatMap(number -> find(number).stream())
            .map(run -> RunJson.of(run, runs.jobs()))
            .toList(),
        numbers.size() > limit ? numbers.get(limit - 1).toString() : null);
  }

  @GetMapping(path = RUNS + "/{number}", produces = APPLICATION_JSON_VALUE)
  RunDetails show(@PathVariable int number) {
    Run run = find(number).orElseThrow(() -> notFound("run " + number));
    return RunDetails.of(run, runs.jobs());
  }

  @GetMapping(path = RUNS + "/{number}/items/{item}/log", produces = APPLICATION_JSON_VALUE)
  LogView log(@PathVariable int number, @PathVariable int item) {
    Run run =
        find(number)
            .filter(it -> it.items().isSweep() && item >= 1 && item <= it.items().count())
            .orElseThrow(() -> notFound("item %s of run %s".formatted(item, number)));
    ItemLogs logs = ItemLogs.of(run);
    String name = run.items().folders().get(item - 1);
    return new LogView(
        logs.tail(name, StandardStream.STDOUT, LOG_BYTES_MAX).orElse(null),
        logs.tail(name, StandardStream.STDERR, LOG_BYTES_MAX).orElse(null));
  }

  private Optional<Run> find(int number) {
    try {
      return runs.store().find(number);
    } catch (IOException damaged) {
      return Optional.empty(); // One damaged record must not hide the other runs.
    }
  }

  private static ProblemException notFound(String what) {
    return ProblemException.of(
        ProblemType.NOT_FOUND,
        "This machine has no %s. Its runs are listed by: grapevine jobs".formatted(what));
  }

  /** It uses the directory, the locale and the umask of the run's last start. */
  @PostMapping(RUNS + "/{number}/retry")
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
          "%s Where the run was started, use: grapevine retry %s"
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

  record LogView(ItemLogs.@Nullable Tail stdout, ItemLogs.@Nullable Tail stderr) {}
}
