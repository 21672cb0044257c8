package io.grapevine.run.command;

import io.grapevine.cli.client.JsonLines;
import io.grapevine.cli.commands.Command;
import io.grapevine.run.request.Items;
import io.grapevine.run.store.Run;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Prints a run as the line of the type {@code run}, which is the same for all commands. */
final class RunJson {
  private RunJson() {}

  /**
   * @param state what the run does now, for people; used only while it is open
   */
  static void print(JsonLines json, Run run, String state) {
    if (!json.isOn()) {
      return;
    }
    Run.Ending ending = run.ending();
    JsonNode facts = ending == null || ending.facts().isEmpty() ? null : ending.facts();
    json.line("run")
        .with("number", run.number())
        .with("status", status(run, ending))
        .with("exitCode", ending == null ? null : ending.exitCode())
        .with("message", ending == null ? state : ending.report())
        .with("command", run.arguments().operands())
        .with("folder", run.definition().folder())
        .with("startedAt", run.definition().startedAt().truncatedTo(ChronoUnit.SECONDS))
        .with("job", run.job())
        .with("result", run.items().isSweep() ? null : facts)
        .with("sweep", run.items().isSweep() ? sweep(run, facts) : null)
        .print();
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

  private static Map<String, @Nullable Object> sweep(Run run, @Nullable JsonNode facts) {
    Map<String, @Nullable Object> sweep = new LinkedHashMap<>();
    sweep.put("items", run.items().count());
    sweep.put("done", run.items().count() - run.unfinished().size());
    sweep.put("table", run.resultFolder().resolve(Items.TABLE));
    sweep.put("machines", run.isOnAll() ? new EveryMachine(run).toJson() : null);
    sweep.put("files", facts == null ? null : facts.get("files"));
    return sweep;
  }
}
