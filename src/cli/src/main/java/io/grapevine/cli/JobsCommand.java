package io.grapevine.cli;

import static io.grapevine.cli.common.JobJson.text;

import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.Terminal;
import io.grapevine.job.JobId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** Lists the newest jobs that match a filter and a search. */
@Command(name = "jobs", description = "List jobs, newest first.")
final class JobsCommand extends ListCommand {
  @Mixin JobFilterOptions filter = new JobFilterOptions();

  @Option(
      names = {"-n", "--limit"},
      paramLabel = "N",
      description = "The maximum number of jobs to list; 50 by default.")
  int limit = 50;

  @Option(names = "--parent", paramLabel = "ID", description = "The children of this job or batch.")
  @Nullable JobId parent;

  @Parameters(
      paramLabel = "WORDS",
      description = "Search in errors, payloads, labels and machines.")
  List<String> words = new ArrayList<>();

  JobsCommand(Terminal terminal, PeerClient peer) {
    super(terminal, peer, "ID", "TYPE", "STATUS", "SUBMITTED", "WORKER", "NOTE");
  }

  @Override
  List<JsonNode> items() throws IOException {
    List<String> query = filter.parameters(false);
    query.add("limit=200");
    if (parent != null) {
      query.add("parent=" + peer.latestRetry(parent));
    }
    if (!words.isEmpty()) {
      query.add(PeerClient.parameter("search", String.join(" ", words)));
    }
    List<JsonNode> jobs = new ArrayList<>();
    peer.forEachPage(
        "GET",
        "/jobs?" + String.join("&", query),
        page -> {
          page.path("items").forEach(jobs::add);
          return jobs.size() <= limit;
        });
    if (jobs.size() > limit) {
      terminal.note("These are the newest %s jobs. To see more, raise --limit.".formatted(limit));
    }
    return jobs.subList(0, Math.clamp(limit, 0, jobs.size()));
  }

  @Override
  List<String> row(JsonNode job) {
    String part =
        part(job)
            + job.path("payloadFiles")
                .valueStream()
                .map(JsonNode::asString)
                .collect(Collectors.joining(", "));
    String note = job.hasNonNull("progress") ? progress(job) : text(job, "error");
    return List.of(
        text(job, "id"),
        text(job, "type"),
        status(job),
        Terminal.localTime(job.path("submittedAt")),
        text(job, "workerName"),
        part + (part.isEmpty() || note.isEmpty() ? "" : ": ") + note);
  }

  /**
   * Returns a label such as "child 4 (scene-3.mkv)", or an empty string if the job is not a child.
   */
  static String part(JsonNode job) {
    List<String> files = job.at("/part/files").valueStream().map(JsonNode::asString).toList();
    String names = files.isEmpty() ? "" : " (" + String.join(", ", files) + ")";
    return job.hasNonNull("part") ? "child " + text(job.path("part"), "number") + names : "";
  }

  static String status(JsonNode job) {
    return job.path("retrying").asBoolean(false) ? "RETRYING" : text(job, "status");
  }

  /** Returns the progress of a running job, or otherwise the reason why the job is waiting. */
  static String progress(JsonNode job) {
    JsonNode progress = job.path("progress");
    return progress.isObject()
        ? text(progress, "percent") + "% " + text(progress, "message")
        : text(job, "waitsFor");
  }
}
