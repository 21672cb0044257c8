package io.grapevine.run.command;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.client.Words;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.cli.commands.MemberCommands;
import io.grapevine.run.command.SweepTable.Row;
import io.grapevine.run.console.StandardStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * {@code --on all}: a sweep with one item for each machine, which only that machine may run. The
 * items are the names of the machines, so files, logs, the table, {@code retry} and {@code undo}
 * are those of any sweep.
 *
 * <p>The batch would wait for ever for a machine that is off or refuses. So once nothing runs and
 * no remaining machine is merely busy, {@link #giveUp} writes the reason of each into its row, and
 * the {@link RunWatch} cancels the rest of the batch.
 */
final class EveryMachine {
  /** The value of {@code --on}. */
  static final String WORD = "all";

  /** The name of the list of items, and so of the placeholder and the variable. */
  private static final String LIST = "machine";

  /** A machine that is connected and has not answered within this time is given up. */
  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(10);

  private final RunRecord run;
  private final SweepTable table;
  private final Set<Integer> printed = new HashSet<>();

  EveryMachine(RunRecord run) throws IOException {
    this.run = run;
    table = new SweepTable(run);
  }

  static boolean isAskedBy(Arguments arguments) {
    return arguments.all(RunOption.ON).contains(WORD);
  }

  /**
   * Finds the trusted members, and this machine if it lends to itself. Whether the others lend to
   * this one shows only in their answers.
   *
   * @return their names by their peer ids, in the order of the names
   */
  static Map<String, String> find(Arguments arguments, Terminal terminal, PeerClient peer)
      throws IOException {
    if (arguments.all(RunOption.ON).size() > 1
        || arguments.operands().equals(RunCommands.SHELL)
        || List.of(RunOption.EACH, RunOption.PORT, RunOption.LIVE, RunOption.TTY).stream()
            .anyMatch(arguments::has)) {
      throw new UsageException(
          "--on all runs one command on each machine, without a terminal. Leave out --each,"
              + " --port, --live, -t and any other --on.");
    }
    peer.requireRunning();
    new TrustCommand(terminal, peer).askBefore(arguments);
    JsonNode lenders = peer.call("GET", "/api/v1/lenders");
    List<String> trusted = Json.strings(lenders.path("trusted"));
    List<JsonNode> members = new ArrayList<>(MemberCommands.members(peer));
    members.sort(Comparator.comparing(MemberCommands::name));
    Map<String, String> machines = new LinkedHashMap<>();
    for (JsonNode member : members) {
      String id = MemberCommands.id(member);
      String name = member.path("name").asString(id);
      if (member.path("self").asBoolean() ? lendsToItself(id, peer) : trusted.contains(id)) {
        machines.put(id, name);
      } else if (Json.strings(lenders.path("undecided")).contains(id)) {
        terminal.say("%s is left out. To trust it, run: grapevine trust %<s".formatted(name));
      }
    }
    if (machines.isEmpty()) {
      throw new CommandException(
          "No machine that you trust lends to you. See: grapevine members, grapevine trust");
    }
    return machines;
  }

  /** A key without the right to see the terms only learns whether this machine lends at all. */
  private static boolean lendsToItself(String id, PeerClient peer) throws IOException {
    Optional<JsonNode> terms = RunCommandSet.lending(peer);
    return terms.isPresent()
        ? Json.strings(terms.get().path("to")).contains(id)
        : Lender.all(peer).stream().anyMatch(lender -> lender.peerId().equals(id));
  }

  /** The items for the machines that {@link #find} has returned. */
  static Items items(Map<String, String> machines) {
    return new Items(Map.of(LIST, List.copyOf(machines.values())));
  }

  /** The names of the machines of a run; none unless it has {@code --on all}. */
  static List<String> names(RunRecord run) {
    return run.machines.isEmpty() ? List.of() : run.items.lists().getOrDefault(LIST, List.of());
  }

  /**
   * Writes a row for each machine that has not run its item, unless one of them is worth waiting
   * for. The caller has the run's lock, and no item runs.
   *
   * @param obstacles the peer's answer about the batch
   * @param waited the time since an item last ran, or since the start
   * @return whether the rest of the batch is to be cancelled
   */
  boolean giveUp(JsonNode batch, JsonNode obstacles, Duration waited) throws IOException {
    table.catchUp();
    int ended = batch.path("succeeded").asInt(0) + batch.path("failed").asInt(0);
    if (table.count(run.id) < ended || obstacles.path("machines").isEmpty()) {
      return false;
    }
    List<Row> rows = new ArrayList<>();
    for (int item : remaining()) {
      JsonNode machine = obstacles.path("machines").path(run.machines.get(item));
      String kind = machine.path("kind").asString("NOT_LENT");
      if (kind.equals("BUSY") || (kind.equals("SILENT") && waited.compareTo(ANSWER_LIMIT) < 0)) {
        return false;
      }
      String status = kind.equals("NOT_LENT") ? SweepTable.NOT_LENT : SweepTable.NOT_RUN;
      String state = machine.path("state").asString("does not lend to you");
      rows.add(Row.withoutResult(item, run.id, status, state));
    }
    table.add(rows);
    return true;
  }

  /** Such as "box is busy, attic is off", for the machines that have not run their item. */
  String describe(JsonNode obstacles) throws IOException {
    table.catchUp();
    List<String> states = new ArrayList<>();
    for (int item : remaining()) {
      JsonNode machine = obstacles.path("machines").path(run.machines.get(item));
      if (machine.path("kind").asString("").equals("BUSY")) {
        states.add(names(run).get(item) + " is busy");
      }
    }
    return String.join(", ", states);
  }

  private List<Integer> remaining() {
    return run.pending.stream().filter(item -> latest(item) == null).toList();
  }

  /** The row of an item, unless a retry has made it obsolete. */
  private @Nullable Row latest(int item) {
    Row row = table.row(item);
    return row != null && (row.batch().equals(run.id) || !run.pending.contains(item)) ? row : null;
  }

  /** Prints the line of each machine that has ended since the last call. */
  void printNews(PrintStream out, StatusLine status) throws IOException {
    table.catchUp();
    for (int item = 0; item < run.machines.size(); item++) {
      Row row = latest(item);
      if (row != null && printed.add(item)) {
        status.clear();
        out.println(line(row));
      }
    }
  }

  /** Such as "box exit 0 0.4 s Linux box 6.8.0", or "attic not run is off". */
  private String line(Row row) {
    List<String> names = names(run);
    int width = names.stream().mapToInt(String::length).max().orElse(1);
    String end = row.hasResult() ? "exit " + row.cells().get(1) : row.cells().getFirst();
    String time = row.hasResult() ? Words.time(Double.parseDouble(row.cells().get(2))) : "";
    String name = names.get(row.item());
    String line = name + " ".repeat(width - name.length()) + "  %-8s %7s  ".formatted(end, time);
    return Terminal.printable((line + row.lastLine()).replace('\n', ' ').stripTrailing());
  }

  /** Prints the whole output of each machine that has ended, below its line. */
  void printLogs(Terminal terminal) throws IOException {
    ItemLogs logs = new ItemLogs(run.folder.resolve(run.name()).resolve(ItemLogs.FOLDER));
    List<String> folders = run.items.folders();
    for (Row row : table.rows()) {
      terminal.say(line(row));
      for (StandardStream stream : row.logs()) {
        Path file = logs.file(folders.get(row.item()), stream);
        if (Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
          Files.copy(file, stream == StandardStream.STDOUT ? terminal.out() : terminal.errors());
        }
      }
    }
  }

  /** An object for each machine, for {@code --json}. */
  List<Map<String, @Nullable Object>> toJson() {
    List<Map<String, @Nullable Object>> machines = new ArrayList<>();
    for (int item = 0; item < run.machines.size(); item++) {
      Row row = latest(item);
      List<String> cells = row != null && row.hasResult() ? row.cells() : null;
      Map<String, @Nullable Object> machine = new LinkedHashMap<>();
      machine.put("name", names(run).get(item));
      machine.put("peerId", run.machines.get(item));
      machine.put("status", row == null ? "open" : row.cells().getFirst());
      machine.put("exitCode", cells == null ? null : Integer.valueOf(cells.get(1)));
      machine.put("seconds", cells == null ? null : Double.valueOf(cells.get(2)));
      machine.put("lastLine", row == null ? null : row.lastLine());
      machines.add(machine);
    }
    return machines;
  }
}
