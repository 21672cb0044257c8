package io.grapevine.cli;

import io.grapevine.cli.common.CallBackoff;
import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.PeerCommand;
import io.grapevine.cli.common.ProgressBar;
import io.grapevine.cli.common.Request;
import io.grapevine.cli.common.Terminal;
import io.grapevine.cli.common.Upload;
import io.grapevine.job.JobId;
import io.grapevine.job.WorkType;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** Submits a single job, and optionally waits for its result. */
@Command(name = "submit", description = "Submit a job, and print its id.")
final class SubmitCommand extends PeerCommand {
  private static final Duration LAST_LINES_WAIT = Duration.ofSeconds(5);

  @Parameters(index = "0", paramLabel = "TYPE", description = "The work type.")
  @Nullable WorkType type;

  @Parameters(
      index = "1..*",
      paramLabel = "PAYLOAD",
      description =
          "JSON, @FILE, or the fields of a form, each as NAME=TEXT or NAME=@FILE. A file's"
              + " extension determines its media type. @- is standard input, and NAME=@@ada is the"
              + " text @ada.")
  List<String> payload = new ArrayList<>();

  @Mixin final ResultOutput output;

  @Option(
      names = "--wait",
      description = "Show progress and the log on stderr, and write the result to stdout.")
  boolean wait;

  @Option(
      names = {"-o", "--option"},
      paramLabel = "NAME=VALUE",
      description = "A job option, such as delay=10m or attemptTimeout=2h.")
  List<String> options = new ArrayList<>();

  SubmitCommand(Terminal terminal, PeerClient peer) {
    super(terminal, peer);
    this.output = new ResultOutput(terminal, peer);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    try (var input = new StandardInput(terminal)) {
      return submit(input.spool(payload));
    }
  }

  private int submit(List<String> payload) throws IOException, InterruptedException {
    Optional<String> usageError = usageError(payload);
    if (usageError.isPresent()) {
      terminal.note(usageError.get());
      return ExitCode.USAGE;
    }
    JsonNode job;
    try (var bar = new ProgressBar(terminal, "Uploading")) {
      String path = "/queues/" + type + "/jobs?" + PeerClient.query(options);
      job = peer.call(path, new Upload(terminal, peer, bar, Map.of()).of(payload));
    }
    JobId id =
        JobId.parse(job.path("id").asString(""))
            .orElseThrow(
                () -> new IOException("The peer did not respond with a job. Check its address."));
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

  private Optional<String> usageError(List<String> payload) {
    if (output.folder != null && !wait) {
      return Optional.of("--save needs the result, so add --wait.");
    }
    return Upload.findUsageError(payload, terminal);
  }

  private void followLog(JobId id) {
    try {
      Terminal.copyText(peer.open("/jobs/" + id + "/log?follow=true"), terminal.err());
    } catch (IOException _) {
      terminal.note("The log stream was interrupted. To read it: grapevine logs " + id);
    }
  }

  private void awaitEnd(JobId id) throws IOException {
    String shown = "";
    while (true) {
      JsonNode job = peer.call("/jobs/" + id, Request.GET.with("Prefer", "wait=1"));
      if (job.hasNonNull("finishedAt")) {
        return;
      }
      String progress = JobsCommand.progress(job);
      if (!progress.isEmpty() && !progress.equals(shown)) {
        terminal.note(progress);
        shown = progress;
      }
      CallBackoff.sleep(0); // A busy peer answers without waiting.
    }
  }
}
