package io.grapevine.run.cli;

import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.client.Words;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.cli.commands.MemberCommands;
import io.grapevine.run.request.RunOption;
import java.io.IOException;
import java.io.PrintStream;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/** The command {@code lend}: the consent of the machine that does the work. */
public record LendCommand(Terminal terminal, PeerClient peer) {
  /** The last line of a {@code clean} that might be taken for removing everything. */
  public static final String BLOCKS_STAY =
      "copies of the files that were sent stay in each machine's block store, which frees them when"
          + " it passes its limit or the disk needs room";

  private static final String LENDING = "/api/v1/lending";

  void run(Arguments arguments) throws IOException {
    apply(arguments);
    if (terminal.json().isOn()) {
      JsonNode lending = peer.call("GET", LENDING);
      terminal
          .json()
          .line("lending")
          .with("to", lending.path("to"))
          .with("read", lending.path("read"))
          .with("user", lending.path("user"))
          .with("sandbox", lending.path("sandbox").path("level"))
          .print();
    }
  }

  private void apply(Arguments arguments) throws IOException {
    boolean isOff = arguments.has(RunOption.OFF);
    boolean noSandbox = arguments.has(RunOption.NO_SANDBOX);
    boolean isChange = arguments.has(RunOption.TO) || arguments.has(RunOption.READ) || noSandbox;
    if (isOff && noSandbox) {
      throw new UsageException(
          "To get a sandbox again, lend without --no-sandbox: grapevine lend --to NAME");
    }
    if (isOff && !isChange) {
      takeAllBack();
      return;
    }
    JsonNode lending = peer.call("GET", LENDING);
    Set<String> to = new LinkedHashSet<>(Json.strings(lending.path("to")));
    Set<String> read = new LinkedHashSet<>(Json.strings(lending.path("read")));
    Set<String> named = changeBorrowers(to, arguments, isOff);
    List<String> unnamed = noSandbox ? losingTheSandboxUnnamed(lending, named) : List.of();
    if (!unnamed.isEmpty()) {
      throw new UsageException(
          ("%s may run commands here, and would lose the sandbox too. Name each borrower with"
                  + " --to, or first take the machine back: grapevine lend --off")
              .formatted(MemberCommands.names(unnamed, peer)));
    }
    for (String path : arguments.all(RunOption.READ)) {
      change(read, terminal.folder().resolve(path).normalize().toString(), isOff);
    }
    if (!isOff && !noSandbox && isSharedAtRestricted(lending, to, MemberCommands.members(peer))) {
      terminal.say(
          "warning: at the level restricted, a borrower can change the modes of another borrower's"
              + " files, and so break their runs. Lend only to people who trust each other.");
    }
    if (!to.isEmpty()) {
      // Taking something back keeps the level, and so does naming what was not lent.
      boolean isSame =
          to.size() + read.size() == lending.path("to").size() + lending.path("read").size();
      boolean isNew = isChange && !(isOff && isSame);
      Map<String, Object> terms =
          Map.of(
              "to",
              to,
              "read",
              read,
              "noSandbox",
              isOff ? lending.path("noSandbox").asBoolean() : noSandbox);
      print(isNew ? peer.call("PUT", LENDING, terms) : lending, isNew);
    } else if (isOff) {
      takeAllBack();
    } else if (isChange) {
      throw new UsageException("This machine is not lent to any other. Add --to MACHINE.");
    } else {
      terminal
          .out()
          .println("No machine may run commands here. To let one: grapevine lend --to NAME");
      printSandbox(lending.path("sandbox"));
    }
  }

  /** Adds or removes the machines of {@code --to}, and returns their ids. */
  private Set<String> changeBorrowers(Set<String> to, Arguments arguments, boolean isOff)
      throws IOException {
    Set<String> named = new HashSet<>();
    for (String names : arguments.all(RunOption.TO)) {
      for (String name : names.split(",", -1)) {
        // The removal of a machine has ended the lending to it.
        if (to.contains(name) || !isOff || !MemberCommands.isRemoved(name, peer)) {
          String id = to.contains(name) ? name : MemberCommands.peerId(name, peer);
          named.add(id);
          change(to, id, isOff);
        }
      }
    }
    return named;
  }

  /**
   * The borrowers that {@code --no-sandbox} would reach although the owner has not named them. The
   * level holds for all, and {@code invite --mine} adds borrowers without the owner at hand.
   */
  static List<String> losingTheSandboxUnnamed(JsonNode lending, Set<String> named) {
    return lending.path("noSandbox").asBoolean(false)
        ? List.of()
        : Json.strings(lending.path("to")).stream().filter(id -> !named.contains(id)).toList();
  }

  /**
   * Whether new borrowers bring a further person to a machine whose sandbox does not keep people
   * apart. The machines that have joined with {@code --mine} count as one person.
   */
  static boolean isSharedAtRestricted(JsonNode lending, Set<String> to, List<JsonNode> members) {
    Set<String> own =
        members.stream()
            .filter(LendingSummary::isOwn)
            .map(MemberCommands::id)
            .collect(Collectors.toSet());
    ToLongFunction<Collection<String>> people =
        ids -> ids.stream().map(id -> own.contains(id) ? "" : id).distinct().count();
    return lending.path("sandbox").path("level").asString("").equals("restricted")
        && people.applyAsLong(to)
            > Math.max(1, people.applyAsLong(Json.strings(lending.path("to"))));
  }

  private void takeAllBack() throws IOException {
    peer.call("DELETE", LENDING);
    terminal.out().println("No machine may run commands here now. Any that still run are ended.");
  }

  private static void change(Set<String> all, String one, boolean isOff) {
    if (isOff) {
      all.remove(one);
    } else {
      all.add(one);
    }
  }

  private void print(JsonNode lending, boolean isNew) throws IOException {
    PrintStream out = terminal.out();
    out.printf(
        "%s may %srun commands here %s. Take it back: grapevine lend --off%n",
        MemberCommands.names(Json.strings(lending.path("to")), peer),
        isNew ? "now " : "",
        lending.path("sandbox").path("level").isNull() && lending.hasNonNull("containers")
            ? "in containers (--image)"
            : "as user " + lending.path("user").asString());
    if (!lending.path("read").isEmpty()) {
      out.println("They may also read " + String.join(", ", Json.strings(lending.path("read"))));
    }
    printSandbox(lending.path("sandbox"));
  }

  private void printSandbox(JsonNode sandbox) {
    String label =
        switch (sandbox.path("level").stringValueOpt().orElse("")) {
          case "" -> "Warning: ";
          case "none" -> "Sandbox: none. Warning: ";
          default -> "Sandbox: " + sandbox.path("level").asString() + ". ";
        };
    terminal.out().println(label + sandbox.path("summary").asString());
    sandbox.path("advice").stringValueOpt().ifPresent(terminal.out()::println);
  }

  /** {@code clean --lent}: removes what all borrowers have on this machine. */
  void clean(Arguments arguments) throws IOException {
    if (arguments.has(RunOption.ON) || arguments.has(RunOption.ALL_PROJECTS)) {
      throw new UsageException("--lent cleans this machine of all borrowers. Use it alone.");
    }
    printCleaned(terminal, "this machine", peer.call("DELETE", LENDING + "/workspaces"));
    terminal.say(BLOCKS_STAY);
  }

  /** Prints what a machine says that it has removed. */
  public static void printCleaned(Terminal terminal, String machine, JsonNode freed) {
    long workspaces = freed.path("workspaces").asLong(0);
    long bytes = freed.path("bytes").asLong(0);
    long inUse = freed.path("inUse").asLong(0);
    terminal
        .json()
        .line("cleaned")
        .with("machine", machine)
        .with("workspaces", workspaces)
        .with("bytes", bytes)
        .with("inUse", inUse)
        .print();
    terminal
        .out()
        .println(
            machine
                + (workspaces == 0 && bytes == 0
                    ? ": nothing to remove"
                    : ": removed %s, freed %s"
                        .formatted(Words.count(workspaces, "workspace"), Words.size(bytes)))
                + (inUse == 0 ? "" : "; kept " + Words.count(inUse, "workspace") + " in use"));
  }
}
