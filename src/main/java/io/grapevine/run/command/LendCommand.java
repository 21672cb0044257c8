package io.grapevine.run.command;

import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.cli.commands.MemberCommands;
import java.io.IOException;
import java.io.PrintStream;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/** The command {@code lend}: the consent of the machine that does the work. */
record LendCommand(Terminal terminal, PeerClient peer) {
  private static final String LENDING = "/api/v1/lending";

  void run(Arguments arguments) throws IOException {
    JsonNode lending = peer.call("GET", LENDING);
    Set<String> to = new LinkedHashSet<>(Json.strings(lending.path("to")));
    Set<String> read = new LinkedHashSet<>(Json.strings(lending.path("read")));
    boolean isOff = arguments.has(RunOption.OFF);
    boolean isChange = arguments.has(RunOption.TO) || arguments.has(RunOption.READ);
    for (String names : arguments.all(RunOption.TO)) {
      for (String name : names.split(",", -1)) {
        // The removal of a machine has ended the lending to it.
        if (to.contains(name) || !isOff || !MemberCommands.isRemoved(name, peer)) {
          change(to, to.contains(name) ? name : MemberCommands.peerId(name, peer), isOff);
        }
      }
    }
    for (String path : arguments.all(RunOption.READ)) {
      change(read, terminal.folder().resolve(path).normalize().toString(), isOff);
    }
    if (isOff && (!isChange || to.isEmpty())) {
      peer.call("DELETE", LENDING);
      terminal.out().println("No machine may run commands here now.");
    } else if (to.isEmpty()) {
      if (isChange) {
        throw new UsageException("This machine is lent to no other one. Add --to MACHINE.");
      }
      terminal
          .out()
          .println("No machine may run commands here. To let one: grapevine lend --to NAME");
    } else {
      print(
          isChange ? peer.call("PUT", LENDING, Map.of("to", to, "read", read)) : lending, isChange);
    }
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
        lending.path("containersOnly").asBoolean(false)
            ? "in containers (--image)"
            : "as user " + lending.path("user").asString());
    if (!lending.path("read").isEmpty()) {
      out.println("They may also read " + String.join(", ", Json.strings(lending.path("read"))));
    }
    if (lending.hasNonNull("warning")) {
      out.println("Warning: " + lending.path("warning").asString());
    }
  }
}
