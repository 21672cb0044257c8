package io.grapevine.cli;

import io.grapevine.job.JobId;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.JsonText;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** Submits one job, and may follow it to its end. */
@Command(name = "submit", description = "Submit a job, and print its id.")
final class SubmitCommand extends PeerCommand {
  private static final Duration LAST_LINES_WAIT = Duration.ofSeconds(5);
  private static final Pattern FIELD_NAME = Pattern.compile("(?U)^\\w[\\w.\\[\\]-]*=");

  @Parameters(index = "0", paramLabel = "TYPE", description = "The work type.")
  @Nullable WorkType type;

  @Parameters(
      index = "1..*",
      paramLabel = "PAYLOAD",
      description =
          "JSON, @FILE, or the fields of a form, each as NAME=TEXT or NAME=@FILE. The suffix of a"
              + " file gives its media type.")
  List<String> payload = new ArrayList<>();

  @Mixin final ResultOutput output;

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
    super(terminal, peer);
    this.output = new ResultOutput(terminal, peer);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    Optional<String> mistake = mistake();
    if (mistake.isPresent()) {
      terminal.note(mistake.get());
      return ExitCode.USAGE;
    }
    JsonNode job;
    try (var bar = new ProgressBar(terminal, "Uploading")) {
      String path = "/queues/" + type + "/jobs?" + PeerClient.query(options);
      job = peer.call(path, request(new Upload(terminal, peer, bar)));
    }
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
    return output.write(id);
  }

  private Optional<String> mistake() {
    if (output.folder != null && !wait) {
      return Optional.of("--save needs the result, so add --wait.");
    }
    for (String word : payload) {
      String value = FIELD_NAME.matcher(word).replaceFirst("");
      boolean isWhole =
          word.startsWith("@") || JsonText.isValue(word.getBytes(StandardCharsets.UTF_8));
      if (isWhole ? payload.size() > 1 : value.equals(word)) {
        return Optional.of(
            "The payload must be one JSON value, such as '\"text\"' or '{\"size\": 3}', or one"
                + " @FILE, or fields such as video=@a.mkv width=640.");
      }
      if (value.startsWith("@")
          && !(Files.isRegularFile(file(value)) && Files.isReadable(file(value)))) {
        return Optional.of(file(value) + " is not a regular file that you can read.");
      }
    }
    return Optional.empty();
  }

  private UnaryOperator<HttpRequest.Builder> request(Upload upload) throws IOException {
    String first = payload.isEmpty() ? "null" : payload.getFirst();
    if (FIELD_NAME.matcher(first).find()) {
      return upload.form(payload);
    }
    return first.startsWith("@") ? upload.file(file(first)) : Upload.json(first);
  }

  private Path file(String value) {
    return terminal.folder().resolve(value.substring(1));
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
}
