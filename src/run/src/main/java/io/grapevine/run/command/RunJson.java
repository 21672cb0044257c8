package io.grapevine.run.command;

import io.grapevine.cli.client.JsonLines;
import io.grapevine.cli.commands.Command;
import io.grapevine.job.Job;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.request.Items;
import io.grapevine.run.store.ItemRow;
import io.grapevine.run.store.Run;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A run as the HTTP API returns it, and as all commands print it with {@code --json}.
 *
 * @param title the command in one line, as {@code grapevine jobs} shows it
 * @param state what the run does or how it has ended, as {@code grapevine jobs} shows it
 */
public record RunJson(
    int number,
    String status,
    @Nullable Integer exitCode,
    String message,
    List<String> command,
    String folder,
    String project,
    List<String> machines,
    String startedAt,
    @Nullable String job,
    @Nullable JsonNode result,
    @Nullable Sweep sweep,
    String title,
    String state) {

  /** The totals of a sweep, with all its retries. */
  public record Sweep(
      int items, int done, String table, @Nullable JsonNode machines, @Nullable JsonNode files) {}

  /**
   * @param state what the run does now, for people; used only while it is open
   */
  static void print(JsonLines json, Run run, RunJobs jobs, String state) {
    if (json.isOn()) {
      JsonLines.Line line = json.line("run");
      JsonMapper.shared().valueToTree(of(run, jobs, state)).forEachEntry(line::with);
      line.print();
    }
  }

  /** The run as it is now. */
  public static RunJson of(Run run, RunJobs jobs) {
    return of(run, jobs, run.isClosed() ? "" : JobsCommand.state(jobs, run));
  }

  private static RunJson of(Run run, RunJobs jobs, String state) {
    Run.Ending ending = run.ending();
    JsonNode facts = ending == null || ending.facts().isEmpty() ? null : ending.facts();
    return new RunJson(
        run.number(),
        status(run, ending),
        ending == null ? null : ending.exitCode(),
        ending == null ? state : ending.report(),
        run.arguments().operands(),
        run.definition().folder().toString(),
        run.project().root().toString(),
        machines(run, jobs, facts),
        run.definition().startedAt().truncatedTo(ChronoUnit.SECONDS).toString(),
        Objects.toString(run.job(), null),
        run.items().isSweep() ? null : facts,
        run.items().isSweep() ? sweep(run, facts) : null,
        JobsCommand.title(run),
        ending == null ? state : JobsCommand.summary(run, ending));
  }

  /** The name of its machine; for a sweep, of those that have returned an item. */
  private static List<String> machines(Run run, RunJobs jobs, @Nullable JsonNode facts) {
    if (!run.items().isSweep()) {
      return facts == null
          ? jobs.find(run.job()).map(Job::worker).map(jobs.machines()::name).stream().toList()
          : facts.findValuesAsString("machine");
    }
    return run.rows().values().stream()
        .flatMap(row -> Stream.ofNullable(row.result()))
        .map(ItemRow.Result::machine)
        .distinct()
        .toList();
  }

  /** Tells Grapevine's own exit codes from the same numbers of the command. */
  private static String status(Run run, Run.@Nullable Ending ending) {
    if (ending == null) {
      return "open";
    } else if (ending.exitCode() == Command.DONE) {
      return "succeeded";
    } else if (ending.exitCode()
        == (run.items().isSweep() ? Command.FAILED : ending.facts().path("exitCode").asInt(-1))) {
      return run.signal().isPresent() ? "cancelled" : "failed";
    }
    return switch (ending.exitCode()) {
      case Run.CANCELLED -> "cancelled";
      case Run.TIMED_OUT -> "timed-out";
      default -> "error";
    };
  }

  private static Sweep sweep(Run run, @Nullable JsonNode facts) {
    return new Sweep(
        run.items().count(),
        run.items().count() - run.unfinished().size(),
        run.resultFolder().resolve(Items.TABLE).toString(),
        run.isOnAll() ? JsonMapper.shared().valueToTree(new EveryMachine(run).toJson()) : null,
        facts == null ? null : facts.get("files"));
  }
}
