package io.grapevine.cli;

import java.io.IOException;
import java.util.List;
import java.util.StringJoiner;
import picocli.CommandLine.Command;
import tools.jackson.databind.JsonNode;

/** Lists the machines that have announced a worker lately. */
@Command(name = "workers", description = "List the workers and their work types.")
final class WorkersCommand extends ListCommand {
  WorkersCommand(Terminal terminal, PeerClient peer) {
    super(terminal, peer, "NAME", "RUNNING", "LAST SEEN", "TYPES");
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
        text(worker, worker.hasNonNull("name") ? "name" : "peerId"),
        text(worker.path("load"), "running"),
        Terminal.localTime(worker.path("lastSeen")),
        types.toString());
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
