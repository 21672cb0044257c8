package io.grapevine.cli;

import static io.grapevine.cli.common.JobJson.text;

import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.Terminal;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import tools.jackson.databind.JsonNode;

/** Lists the schedules that the caller may see. */
@Command(name = "schedules", description = "List the schedules.")
final class SchedulesCommand extends ListCommand {
  SchedulesCommand(Terminal terminal, PeerClient peer) {
    super(terminal, peer, "NAME", "TYPE", "WHEN", "ZONE", "NEXT RUN", "LAST JOB");
  }

  @Override
  List<JsonNode> items() throws IOException {
    return peer.list("/schedules");
  }

  @Override
  List<String> row(JsonNode schedule) {
    return List.of(
        text(schedule, "name"),
        text(schedule.path("job"), "type"),
        schedule.hasNonNull("every") ? "every " + interval(schedule) : text(schedule, "cron"),
        text(schedule, "zone"),
        schedule.path("paused").asBoolean(false)
            ? "paused"
            : Terminal.localTime(schedule.path("nextRunAt")),
        text(schedule, "lastJobStatus"));
  }

  /** Formats PT1H30M as 1h30m. */
  private static String interval(JsonNode schedule) {
    return text(schedule, "every").replace("PT", "").toLowerCase(Locale.ROOT);
  }
}
