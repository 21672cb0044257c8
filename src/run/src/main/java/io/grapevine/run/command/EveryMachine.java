package io.grapevine.run.command;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.client.Words;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.console.StandardStream;
import io.grapevine.run.job.Machines;
import io.grapevine.run.receive.ItemLogs;
import io.grapevine.run.request.Items;
import io.grapevine.run.request.RunOption;
import io.grapevine.run.request.RunRequest;
import io.grapevine.run.store.ItemRow;
import io.grapevine.run.store.Run;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * {@code --on all}: a sweep with one item for each machine, which only that machine may run. The
 * items are the names of the machines, so files, logs, the table, {@code retry} and {@code undo}
 * are those of any sweep.
 */
record EveryMachine(Run run) {
  /** The name of the list of items, and so of the placeholder and the variable. */
  private static final String LIST = "machine";

  /**
   * Finds the trusted members, and this machine if it lends to itself. Whether the others lend to
   * this one shows only in their answers.
   *
   * @return their names by their peer ids, in the order of the names
   */
  static Map<String, String> find(Call call, Arguments arguments) throws IOException {
    if (arguments.all(RunOption.ON).size() > 1
        || arguments.operands().equals(RunRequest.SHELL)
        || Stream.of(RunOption.EACH, RunOption.PORT, RunOption.LIVE, RunOption.TTY)
            .anyMatch(arguments::has)) {
      throw new UsageException(
          "--on all runs one command on each machine, without a terminal. Leave out --each, --port,"
              + " --live, -t and any other --on.");
    }
    new TrustQuestions(call).askBefore(arguments);
    Machines machines = call.machines();
    List<PeerId> undecided = machines.undecided();
    Map<String, String> found = new LinkedHashMap<>();
    for (PeerId id :
        machines.members().members().stream()
            .sorted(Comparator.comparing(machines::name))
            .toList()) {
      if (id.equals(machines.names().self())
          ? machines.lending().terms().to().contains(id)
          : machines.consent().trusted().contains(id)) {
        found.put(id.toString(), machines.name(id));
      } else if (undecided.contains(id)) {
        call.terminal()
            .say(
                "%s is left out. To trust it, run: grapevine trust %<s"
                    .formatted(machines.name(id)));
      }
    }
    if (found.isEmpty()) {
      throw new CommandException(
          "No machine that you trust lends to you. See: grapevine members, grapevine trust");
    }
    return found;
  }

  /** The items for the machines that {@link #find} has returned. */
  static Items items(Map<String, String> machines) {
    return new Items(Map.of(LIST, List.copyOf(machines.values())));
  }

  private List<String> names() {
    return run.items().lists().getOrDefault(LIST, List.of());
  }

  /** The row of an item, unless a retry has made it obsolete. */
  private Optional<ItemRow> latest(int item) {
    return Optional.ofNullable(run.rows().get(item))
        .filter(
            row ->
                row.batch().equals(String.valueOf(run.job()))
                    || !run.launch().items().contains(item));
  }

  /**
   * Prints the line of each machine that has ended and is not among the printed ones, and adds it.
   */
  void printNews(Set<Integer> printed, PrintStream out, StatusLine status) {
    for (int item = 0; item < names().size(); item++) {
      Optional<ItemRow> row = latest(item);
      if (row.isPresent() && printed.add(item)) {
        status.clear();
        out.println(line(row.get()));
      }
    }
  }

  /** Such as "box exit 0 0.4 s Linux box 6.8.0", or "attic not run is off". */
  private String line(ItemRow row) {
    ItemRow.Result result = row.result();
    int width = names().stream().mapToInt(String::length).max().orElse(1);
    String name = names().get(row.item());
    String end = result == null ? row.status().words() : "exit " + result.exitCode();
    String line =
        name
            + " ".repeat(width - name.length())
            + "  %-8s %7s  ".formatted(end, result == null ? "" : Words.time(result.seconds()));
    return Terminal.printable((line + row.lastLine()).replace('\n', ' ').stripTrailing());
  }

  /** Prints the whole output of each machine that has ended, below its line. */
  void printLogs(Terminal terminal) throws IOException {
    List<String> folders = run.items().folders();
    for (ItemRow row : run.rows().values()) {
      terminal.say(line(row));
      for (StandardStream stream : row.logs()) {
        Path file = ItemLogs.of(run).file(folders.get(row.item()), stream);
        if (Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
          Files.copy(file, stream == StandardStream.STDOUT ? terminal.out() : terminal.errors());
        }
      }
    }
  }

  /** An object for each machine, for {@code --json}. */
  List<Map<String, @Nullable Object>> toJson() {
    List<Map<String, @Nullable Object>> machines = new ArrayList<>();
    for (int item = 0; item < names().size(); item++) {
      Optional<ItemRow> row = latest(item);
      Map<String, @Nullable Object> machine = new LinkedHashMap<>();
      machine.put("name", names().get(item));
      machine.put("peerId", run.definition().machines().get(item));
      machine.put("status", row.map(ItemRow::status).orElse(ItemRow.Status.OPEN).words());
      machine.put("exitCode", row.map(ItemRow::result).map(ItemRow.Result::exitCode).orElse(null));
      machine.put("seconds", row.map(ItemRow::result).map(ItemRow.Result::seconds).orElse(null));
      machine.put("lastLine", row.map(ItemRow::lastLine).orElse(null));
      machines.add(machine);
    }
    return machines;
  }
}
