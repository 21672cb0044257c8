package io.grapevine.cli;

import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.JsonText;
import java.io.IOException;
import java.net.URLConnection;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** Submits one job, and may follow it to its end. */
@Command(name = "submit", description = "Submit a job, and print its id.")
final class SubmitCommand implements Callable<Integer> {
  private static final Duration LAST_LINES_WAIT = Duration.ofSeconds(5);

  private final Terminal terminal;
  private final PeerClient peer;

  @Parameters(index = "0", paramLabel = "TYPE", description = "The work type.")
  @Nullable WorkType type;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "JSON|@FILE",
      description = "The payload. The suffix of a file gives its media type.")
  String payload = "null";

  @Option(
      names = "--wait",
      description = "Show progress and the log on stderr, and write the result to stdout.")
  boolean wait;

  @Option(
      names = {"-o", "--option"},
      paramLabel = "NAME=VALUE",
      description = "An option of the job, such as delay=10m or attemptTimeout=2h.")
  List<String> options = new ArrayList<>();

  SubmitCommand(Terminal terminal, PeerClient peer) {
    this.terminal = terminal;
    this.peer = peer;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    boolean isFile = payload.startsWith("@");
    if (isFile
        ? !Files.isRegularFile(file())
        : !JsonText.isValue(payload.getBytes(StandardCharsets.UTF_8))) {
      terminal.note(
          "The payload must be JSON, such as '\"text\"' or '{\"size\": 3}', or @ and the name of a"
              + " regular file.");
      return ExitCode.USAGE;
    }
    var body = isFile ? BodyPublishers.ofFile(file()) : BodyPublishers.ofString(payload);
    JsonNode job =
        peer.call(
            "/queues/" + type + "/jobs?" + PeerClient.query(options),
            request ->
                (isFile ? describeFile(request) : request.header("Content-Type", Content.JSON))
                    .POST(body));
    JobId id =
        JobId.parse(job.path("id").asString(""))
            .orElseThrow(
                () -> new IOException("The peer did not answer with a job. Check its address."));
    if (!wait) {
      terminal.print(id.toString());
      return ExitCode.OK;
    }
    terminal.note("Job " + id);
    Thread log = Thread.startVirtualThread(() -> followLog(id));
    awaitEnd(id);
    var _ = log.join(LAST_LINES_WAIT);
    return InspectCommand.printResult(id, terminal, peer);
  }

  private Path file() {
    return terminal.folder().resolve(payload.substring(1));
  }

  private void followLog(JobId id) {
    try {
      Terminal.copyText(peer.open("/jobs/" + id + "/log?follow=true"), terminal.err());
    } catch (IOException _) {
      terminal.note("The log has broken off. To read it: grapevine logs " + id);
    }
  }

  private void awaitEnd(JobId id) throws IOException {
    String shown = "";
    while (true) {
      JsonNode job = peer.call("/jobs/" + id, request -> request.header("Prefer", "wait=1"));
      if (job.hasNonNull("finishedAt")) {
        return;
      }
      String progress = JobsCommand.progress(job);
      if (!progress.isEmpty() && !progress.equals(shown)) {
        terminal.note(progress);
        shown = progress;
      }
    }
  }

  /** A JSON file is a JSON payload. Any other one travels as a file, and keeps its name. */
  private HttpRequest.Builder describeFile(HttpRequest.Builder request) {
    String name = file().toFile().getName();
    String mediaType =
        Objects.requireNonNullElse(URLConnection.guessContentTypeFromName(name), Content.BINARY);
    if (!mediaType.equals(Content.JSON)) {
      String encoded =
          HexFormat.of().withPrefix("%").formatHex(name.getBytes(StandardCharsets.UTF_8));
      request.header("Content-Disposition", "attachment; filename*=UTF-8''" + encoded);
    }
    return request.header("Content-Type", mediaType);
  }
}
