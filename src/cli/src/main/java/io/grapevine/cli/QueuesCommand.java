package io.grapevine.cli;

import static io.grapevine.cli.common.JobJson.text;

import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.Request;
import io.grapevine.cli.common.Terminal;
import io.grapevine.job.WorkType;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** Lists the queues, or pauses or resumes one of them. */
@Command(name = "queues", description = "List the queues, or pause or resume one.")
final class QueuesCommand extends ListCommand {
  QueuesCommand(Terminal terminal, PeerClient peer) {
    super(
        terminal,
        peer,
        "TYPE",
        "WAITING",
        "SCHEDULED",
        "RUNNING",
        "DEAD",
        "WORKERS",
        "REWARD",
        "RULES");
  }

  @Command(description = "Stop starting jobs of a type. Running jobs continue.")
  void pause(@Parameters(paramLabel = "TYPE") WorkType type) throws IOException {
    setPaused(type, true);
  }

  @Command(description = "Resume a paused queue.")
  void resume(@Parameters(paramLabel = "TYPE") WorkType type) throws IOException {
    setPaused(type, false);
  }

  private void setPaused(WorkType type, boolean isPaused) throws IOException {
    JsonNode queue =
        peer.call("/queues/" + type, Request.json("PUT", "{\"paused\":" + isPaused + "}"));
    terminal.print(
        "The queue %s is %s. Waiting jobs: %s."
            .formatted(type, isPaused ? "paused" : "running", text(queue, "waiting")));
  }

  @Override
  List<JsonNode> items() throws IOException {
    return peer.list("/queues");
  }

  @Override
  List<String> row(JsonNode queue) {
    JsonNode rate = queue.path("rateLimit");
    String limit = rate.isObject() ? text(rate, "jobs") + " per " + text(rate, "per") : "";
    return List.of(
        text(queue, "type"),
        text(queue, "waiting"),
        text(queue, "scheduled"),
        text(queue, "running"),
        text(queue, "dead"),
        text(queue, "workers"),
        text(queue, "reward"),
        queue.path("paused").asBoolean(false) ? "paused" : limit);
  }
}
