package io.grapevine.run.command;

import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.commands.Command;
import io.grapevine.files.Tree.Change;
import io.grapevine.run.folder.FolderMerge.Outcome;
import io.grapevine.run.folder.SweepMerge.Summary;
import java.io.IOException;
import java.nio.file.Files;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Prints a run as the line of the type {@code run}, which is the same for all commands. It reads
 * only the record, so it also works while the peer is off, and while this process is ending.
 */
record RunJson(Terminal terminal, PeerClient peer) {
  /** In a record, has what the command did. Any process may have brought the result back. */
  private static final String RESULT = "result.json";

  /** Keeps the facts of a result whose files have been merged, for later lines. */
  static void saveResult(RunRecord run, JsonNode result, Outcome outcome) throws IOException {
    Map<String, Object> facts = new LinkedHashMap<>();
    facts.put("exitCode", SingleRunResult.exitCode(result));
    facts.put("machine", result.path("machine").asString(""));
    facts.put("seconds", result.path("seconds").asDouble(0));
    facts.put("outOfMemory", result.path("outOfMemory").asBoolean(false));
    facts.put("files", new MergeReport(outcome, run.project).toJson());
    save(run, facts);
  }

  /** Keeps what all items of a sweep have changed, including the versions in their own folders. */
  static void saveSweep(RunRecord run, Summary summary) throws IOException {
    Outcome landed = summary.outcome();
    List<Change> changes = new ArrayList<>(landed.changes());
    changes.addAll(summary.apart());
    Outcome all = new Outcome(changes, Map.of(), landed.conflicts(), Map.of(), List.of());
    save(run, Map.of("files", new MergeReport(all, run.project).toJson()));
  }

  private static void save(RunRecord run, Map<String, Object> facts) throws IOException {
    // No fsync: it would slow down every run, and after a loss of power only details are missing.
    Files.write(run.file(RESULT), Json.write(Map.of("job", run.id, "result", facts)));
  }

  /** Prints the line with what the record says. */
  void print(RunRecord run) throws IOException {
    print(run, run.problem);
  }

  /**
   * @param state what the run does now, for people; used only while it is open
   */
  void print(RunRecord run, String state) throws IOException {
    if (!terminal.json().isOn()) {
      return;
    }
    terminal
        .json()
        .line("run")
        .with("number", run.number)
        .with("status", status(run))
        .with("exitCode", run.isClosed() ? run.exitCode : null)
        .with("message", run.isClosed() ? run.report : state)
        .with("command", run.arguments().operands())
        .with("folder", run.folder)
        .with("startedAt", run.startedAt.truncatedTo(ChronoUnit.SECONDS))
        .with("job", run.id.isEmpty() ? null : run.id)
        .with("result", run.items.isSweep() ? null : result(run))
        .with("sweep", sweep(run))
        .print();
  }

  /** Tells Grapevine's own exit codes from the same numbers of the command. */
  static String status(RunRecord run) {
    if (!run.isClosed()) {
      return "open";
    } else if (run.exitCode == Command.DONE) {
      return "succeeded";
    }
    boolean isOwnCode =
        run.items.isSweep()
            ? run.exitCode == Command.FAILED
            : run.exitCode == result(run).path("exitCode").asInt(RunRecord.OPEN);
    if (isOwnCode) {
      return run.isCancelRequested() ? "cancelled" : "failed";
    }
    return switch (run.exitCode) {
      case RunRecord.CANCELLED -> "cancelled";
      case RunRecord.TIMED_OUT -> "timed-out";
      default -> "error";
    };
  }

  /** Missing if the latest job has brought no result back; an earlier job's does not count. */
  private static JsonNode result(RunRecord run) {
    JsonNode none = Json.read(new byte[0]);
    try {
      JsonNode saved = run.isClosed() ? Json.read(Files.readAllBytes(run.file(RESULT))) : none;
      return saved.path("job").asString("").equals(run.id) ? saved.path("result") : none;
    } catch (IOException absent) {
      return none;
    }
  }

  private @Nullable Map<String, @Nullable Object> sweep(RunRecord run) throws IOException {
    if (!run.items.isSweep()) {
      return null;
    }
    Map<String, @Nullable Object> sweep = new LinkedHashMap<>();
    sweep.put("items", run.items.count());
    sweep.put("done", run.items.count() - new SweepTable(run).unfinished().size());
    sweep.put("table", run.folder.resolve(run.name()).resolve(SweepTable.FILE));
    sweep.put("machines", run.machines.isEmpty() ? null : new EveryMachine(run).toJson());
    sweep.put("files", result(run).get("files"));
    return sweep;
  }
}
