package io.grapevine.cli;

import static io.grapevine.cli.common.JobJson.text;

import io.grapevine.cli.common.JobJson;
import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.PeerCommand;
import io.grapevine.cli.common.Terminal;
import io.grapevine.job.JobId;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** Base class of the commands that read a single job, or its latest retry. */
abstract class InspectCommand extends PeerCommand {
  @Parameters(paramLabel = "ID", description = "The id of a job.")
  @Nullable JobId id;

  InspectCommand(Terminal terminal, PeerClient peer) {
    super(terminal, peer);
  }

  JobId latest() throws IOException {
    return peer.latestRetry(Objects.requireNonNull(id));
  }

  /** Describes the worker that ran an attempt, including its code version if known. */
  static String workerOf(JsonNode attempt) {
    return text(attempt, attempt.hasNonNull("workerName") ? "workerName" : "worker")
        + attempt
            .path("codeVersion")
            .stringValueOpt()
            .map(" with code version "::concat)
            .orElse("");
  }

  @Command(name = "show", description = "Show a job with its attempts and their errors.")
  static final class Show extends InspectCommand {
    @Option(names = "--json", description = "Print a JSON object.")
    boolean json;

    Show(Terminal terminal, PeerClient peer) {
      super(terminal, peer);
    }

    @Override
    public Integer call() throws IOException {
      JsonNode job = peer.call("GET", "/jobs/" + latest());
      if (json) {
        terminal.printJson(job);
        return ExitCode.OK;
      }
      field("Job", text(job, "id"));
      field("Type", text(job, "type"));
      field("Status", JobsCommand.status(job));
      field("Error", text(job, "error"));
      field("Now", JobsCommand.progress(job));
      field("Submitted", Terminal.localTime(job.path("submittedAt")));
      field("Next try", Terminal.localTime(job.path("nextAttemptAt")));
      field("Finished", Terminal.localTime(job.path("finishedAt")));
      field("Input from", text(job, "payloadFrom"));
      field("Retry of", text(job, "retryOf"));
      field("Parent", text(job, "parent"));
      field("Part", JobsCommand.part(job));
      JsonNode children = job.path("children");
      if (children.isObject()) {
        field(
            "Children",
            "%s, of which %s succeeded, %s failed, %s running"
                .formatted(
                    text(children, "total"),
                    text(children, "succeeded"),
                    text(children, "failed"),
                    text(children, "running")));
        field("", "To list them: grapevine jobs --parent " + text(job, "id"));
        field("Last step", text(children, "lastStep"));
        JobJson.differingVersions(job).forEach(warning -> field("Warning", warning));
      }
      job.path("labels")
          .forEachEntry((name, value) -> field("Label", name + "=" + value.asString("")));
      if (job.hasNonNull("result")) {
        JsonNode result = job.path("result");
        field(
            "Result",
            "%s bytes of %s%s%s"
                .formatted(
                    text(result, "size"),
                    text(result, "mediaType"),
                    result.at("/files/0/place").asString("").isEmpty() ? "" : " with files",
                    result.path("gone").asBoolean(false)
                        ? ", of which some or all have been deleted"
                        : ""));
      }
      printAttempts(job.path("attempts"), children.isObject());
      printFailedPart(job.path("failure"));
      if (job.path("outcomeOnly").asBoolean(false)) {
        terminal.note(
            "Only the outcome is known. The job was deleted or belongs to another client, or its"
                + " requester is offline.");
      }
      return ExitCode.OK;
    }

    private void field(String name, String value) {
      if (!value.isEmpty()) {
        terminal.print("%-11s %s".formatted(name, value));
      }
    }

    private void printFailedPart(JsonNode failure) {
      if (failure.has("job")) {
        field("Failed part", text(failure, "job"));
        String error = text(failure, "detail") + "\n" + text(failure, "stackTrace");
        terminal.out().print(Terminal.sanitizeLines(error).indent(4));
      }
    }

    private void printAttempts(JsonNode attempts, boolean isParent) {
      String previous = "";
      for (JsonNode attempt : attempts) {
        String state =
            attempt
                .path("end")
                .stringValueOpt()
                .or(
                    () ->
                        attempt.path("contact").stringValueOpt().filter(it -> !it.equals("HEARD")))
                .orElse("RUNNING");
        boolean isUnstarted =
            state.equals("NOT_BEGUN")
                || (state.equals("DECLINED") && !attempt.hasNonNull("startedAt"));
        field(
            isUnstarted ? "Not started" : "Attempt " + text(attempt, "number"),
            (isParent && state.equals("SUCCEEDED") ? "Created its children" : state)
                + " on "
                + workerOf(attempt));
        String error = text(attempt, attempt.hasNonNull("stackTrace") ? "stackTrace" : "detail");
        terminal
            .out()
            .print(
                Terminal.sanitizeLines(
                        !error.isEmpty() && error.equals(previous) ? "The same error." : error)
                    .indent(4));
        previous = error;
      }
    }
  }

  @Command(name = "logs", description = "Print the log of a job.")
  static final class Logs extends InspectCommand {
    @Option(
        names = {"-f", "--follow"},
        description = "Follow the log until the job finishes.")
    boolean follow;

    Logs(Terminal terminal, PeerClient peer) {
      super(terminal, peer);
    }

    @Override
    public Integer call() throws IOException {
      String job = "/jobs/" + latest();
      Terminal.copyText(peer.open(job + "/log?follow=" + follow), terminal.out());
      // A proxy may end the response properly although the peer's response was cut.
      if (follow && !peer.call("GET", job).hasNonNull("finishedAt")) {
        throw new IOException("The log ended before the job did. Run the command again.");
      }
      return ExitCode.OK;
    }
  }

  @Command(name = "result", description = "Write the result of a job to stdout, or save its files.")
  static final class Result extends InspectCommand {
    @Mixin final ResultOutput output;

    Result(Terminal terminal, PeerClient peer) {
      super(terminal, peer);
      output = new ResultOutput(terminal, peer);
    }

    @Override
    public Integer call() throws IOException {
      return output.write(latest());
    }
  }
}
