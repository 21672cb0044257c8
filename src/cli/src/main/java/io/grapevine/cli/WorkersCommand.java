package io.grapevine.cli;

import static io.grapevine.cli.common.JobJson.text;

import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.Terminal;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import tools.jackson.databind.JsonNode;

/** Lists the peers that have recently announced themselves as workers. */
@Command(name = "workers", description = "List the workers and their work types.")
final class WorkersCommand extends ListCommand {
  WorkersCommand(Terminal terminal, PeerClient peer) {
    super(terminal, peer, "NAME", "RUNNING", "LAST SEEN", "CODE", "TYPES");
  }

  @Override
  List<JsonNode> items() throws IOException {
    return peer.list("/workers").stream().filter(it -> it.hasNonNull("load")).toList();
  }

  @Override
  List<String> row(JsonNode worker) {
    StringJoiner types = new StringJoiner(", ");
    worker.path("workTypes").forEach(type -> types.add(describe(type.asString(""), worker)));
    worker
        .path("obstacles")
        .forEachEntry(
            (type, reason) -> types.add("%s (unable: %s)".formatted(type, reason.asString(""))));
    return List.of(
        name(worker),
        text(worker.path("load"), "running"),
        Terminal.localTime(worker.path("lastSeen")),
        text(worker, "codeVersion"),
        types.toString());
  }

  @Override
  void printWarnings(List<JsonNode> workers) {
    Map<String, Set<String>> versions = new TreeMap<>();
    for (JsonNode worker : workers) {
      if (worker.hasNonNull("reloadFailure")) {
        terminal.note(
            "%s failed to reload, and is still running its older code: %s"
                .formatted(name(worker), text(worker, "reloadFailure")));
      }
      if (worker.hasNonNull("codeVersion")) {
        String version = text(worker, "codeVersion");
        for (JsonNode type : worker.path("workTypes")) {
          versions.computeIfAbsent(type.asString(""), _ -> new TreeSet<>()).add(version);
        }
      }
    }
    versions.values().removeIf(it -> it.size() == 1);
    versions.forEach(
        (type, all) ->
            terminal.note(
                "The workers for %s run different code versions: %s."
                    .formatted(type, String.join(", ", all))));
  }

  private static String name(JsonNode worker) {
    return text(worker, worker.hasNonNull("name") ? "name" : "peerId");
  }

  private static String describe(String type, JsonNode worker) {
    for (JsonNode failing : worker.path("failing")) {
      if (text(failing, "type").equals(type)) {
        String error =
            failing.path("lastError").stringValueOpt().orElse("job " + text(failing, "lastJob"));
        return "%s (keeps failing, gets only trial jobs: %s)"
            .formatted(type, error.strip().replaceAll("\\s+", " "));
      }
    }
    return type;
  }
}
