package io.grapevine.run.command;

import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.client.Words;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.cli.commands.Command;
import io.grapevine.cli.commands.MemberCommands;
import io.grapevine.run.folder.Project;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/**
 * {@code grapevine clean}: removes workspaces with their caches. A borrower sends each machine a
 * job that does it; the owner of a machine asks its own peer.
 */
record CleanCommand(Terminal terminal, PeerClient peer) {
  /** A machine that has not begun within this many seconds counts as unreachable. */
  private static final int START_SECONDS = 15;

  /** Returns 0 if each machine that was asked has answered. */
  int run(Arguments arguments) throws IOException {
    if (arguments.has(RunOption.LENT)) {
      if (arguments.has(RunOption.ON) || arguments.has(RunOption.ALL_PROJECTS)) {
        throw new UsageException("--lent cleans this machine of all borrowers. Use it alone.");
      }
      print("this machine", peer.call("DELETE", "/api/v1/lending/workspaces"));
      return Command.DONE;
    }
    Project project = Project.around(terminal.folder(), terminal.home());
    KnownWorkspaces known = new KnownWorkspaces(terminal, project);
    Map<String, Object> payload =
        arguments.has(RunOption.ALL_PROJECTS)
            ? Map.of("clean", "all")
            : Map.of("clean", "project", "project", project.id());
    Map<String, String> jobs = new LinkedHashMap<>();
    for (String machine : machines(arguments, known)) {
      Map<String, Object> job =
          Map.of("type", "run", "payload", payload, "workers", List.of(machine), "timeout", "1h");
      jobs.put(machine, peer.call("POST", "/api/v1/jobs", job).path("id").asString());
    }
    if (jobs.isEmpty()) {
      terminal
          .out()
          .println("No machine that you trust is lent now, so there is nothing to clean.");
    }
    int status = Command.DONE;
    long startBy = System.nanoTime() + START_SECONDS * 1_000_000_000L;
    for (Map.Entry<String, String> job : jobs.entrySet()) {
      String name = MemberCommands.names(List.of(job.getKey()), peer);
      JsonNode ended = await("/api/v1/jobs/" + job.getValue(), startBy);
      if (ended.path("status").asString("").equals("SUCCEEDED")) {
        print(name, peer.call("GET", "/api/v1/jobs/" + job.getValue() + "/result"));
        known.forget(job.getKey());
      } else {
        terminal.say(
            name
                + " was not cleaned: it is off, or no longer lends to this machine. Try again"
                + " later, or ask its owner to run: grapevine clean --lent");
        terminal.json().line("not-cleaned").with("machine", name).print();
        status = Command.FAILED;
      }
    }
    return status;
  }

  /** Those that are named; else the trusted ones that are lent now or have had this project. */
  private Set<String> machines(Arguments arguments, KnownWorkspaces known) throws IOException {
    Set<String> machines = new LinkedHashSet<>();
    boolean isOnAll = EveryMachine.isAskedBy(arguments);
    for (String names : isOnAll ? List.<String>of() : arguments.all(RunOption.ON)) {
      for (String name : names.split(",", -1)) {
        machines.add(MemberCommands.peerId(name, peer));
      }
    }
    if (machines.isEmpty()) {
      machines.addAll(known.machines());
      for (JsonNode worker : peer.call("GET", "/api/v1/workers").path("items")) {
        if (Json.strings(worker.path("workTypes")).contains("run")) {
          machines.add(worker.path("peerId").asString());
        }
      }
      Set<String> trusted =
          new LinkedHashSet<>(Json.strings(peer.call("GET", "/api/v1/lenders").path("trusted")));
      trusted.add(peer.call("GET", "/api/v1/network").path("peerId").asString());
      machines.retainAll(trusted);
    }
    return machines;
  }

  /** Returns the job when it has ended, or when it was cancelled for not starting in time. */
  private JsonNode await(String path, long startByNanos) throws IOException {
    while (true) {
      JsonNode job = PeerClient.json(peer.open("GET", path, Map.of("Prefer", "wait=2"), null));
      if (RunWatch.isFinal(job)) {
        return job;
      }
      if (!job.path("status").asString("").equals("RUNNING")
          && System.nanoTime() - startByNanos > 0) {
        return peer.call("POST", path + "/cancel");
      }
    }
  }

  private void print(String machine, JsonNode freed) {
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
