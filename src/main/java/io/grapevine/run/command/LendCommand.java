package io.grapevine.run.command;

import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.cli.commands.MemberCommands;
import java.io.IOException;
import java.io.PrintStream;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/** The commands {@code lend} and {@code trust}: the consent of both ends of a run. */
record LendCommand(Terminal terminal, PeerClient peer) {
  private static final String LENDING = "/api/v1/lending";
  static final String LENDERS = "/api/v1/lenders";

  void run(Arguments arguments) throws IOException {
    JsonNode lending = peer.call("GET", LENDING);
    Set<String> to = new LinkedHashSet<>(Json.strings(lending.path("to")));
    Set<String> read = new LinkedHashSet<>(Json.strings(lending.path("read")));
    boolean isOff = arguments.has(RunOption.OFF);
    boolean isChange = arguments.has(RunOption.TO) || arguments.has(RunOption.READ);
    for (String names : arguments.all(RunOption.TO)) {
      for (String name : names.split(",", -1)) {
        // A machine that was removed is no member, and can still be taken off the list.
        change(to, to.contains(name) ? name : MemberCommands.peerId(name, peer), isOff);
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

  void trust(Arguments arguments) throws IOException {
    List<String> trusted = Json.strings(peer.call("GET", LENDERS).path("trusted"));
    for (String name : arguments.operands()) {
      String id = trusted.contains(name) ? name : MemberCommands.peerId(name, peer);
      peer.call(arguments.has(RunOption.OFF) ? "DELETE" : "PUT", LENDERS + "/" + id);
    }
    JsonNode lenders = peer.call("GET", LENDERS);
    String names = names(lenders.path("trusted"));
    String others = names.isEmpty() ? " only." : ", and to " + names;
    terminal
        .out()
        .println(
            lenders.path("open").asBoolean()
                ? "On your first day of runs, each machine that lends may get them, and stays"
                    + " trusted. So far: "
                    + (names.isEmpty() ? "none" : names)
                : "Your runs may go to this machine" + others);
  }

  private static void change(Set<String> all, String one, boolean isOff) {
    if (isOff) {
      all.remove(one);
    } else {
      all.add(one);
    }
  }

  private String names(JsonNode ids) throws IOException {
    Map<String, String> known = new HashMap<>();
    for (JsonNode member : MemberCommands.members(peer)) {
      String id = MemberCommands.id(member);
      known.put(id, Terminal.printable(member.path("name").asString(id)));
    }
    return String.join(
        ", ", Json.strings(ids).stream().map(id -> known.getOrDefault(id, id)).toList());
  }

  private void print(JsonNode lending, boolean isNew) throws IOException {
    PrintStream out = terminal.out();
    out.printf(
        "%s may %srun commands here %s. Take it back: grapevine lend --off%n",
        names(lending.path("to")),
        isNew ? "now " : "",
        lending.path("containersOnly").asBoolean(false)
            ? "in containers (--image)"
            : "as user " + lending.path("user").asString());
    if (isNew) {
      for (JsonNode member : MemberCommands.members(peer)) {
        if (member.path("self").asBoolean()) {
          String name = Terminal.printable(MemberCommands.name(member));
          out.println(
              "A machine whose first run was over a day ago needs: grapevine trust " + name);
        }
      }
    }
    if (!lending.path("read").isEmpty()) {
      out.println("They may also read " + String.join(", ", Json.strings(lending.path("read"))));
    }
    if (lending.hasNonNull("warning")) {
      out.println("Warning: " + lending.path("warning").asString());
    }
  }
}
