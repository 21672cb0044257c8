package io.grapevine.cli;

import static io.grapevine.cli.common.JobJson.text;

import io.grapevine.cli.common.Download;
import io.grapevine.cli.common.JobJson;
import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.ProgressBar;
import io.grapevine.cli.common.Request;
import io.grapevine.cli.common.Terminal;
import io.grapevine.job.Content;
import io.grapevine.job.FileEntry;
import io.grapevine.job.JobId;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/** Writes the result of a job to stdout or into a folder, for {@code result} and {@code submit}. */
final class ResultOutput {
  private static final Duration RETRY_TIMEOUT = Duration.ofMinutes(1);

  private final Terminal terminal;
  private final PeerClient peer;
  private final Map<Path, Integer> lastNumbers = new HashMap<>();

  @Option(
      names = "--save",
      paramLabel = "DIR",
      description =
          "Save the result's files in this folder, and print their paths. Nothing is overwritten.")
  @Nullable Path folder;

  ResultOutput(Terminal terminal, PeerClient peer) {
    this.terminal = terminal;
    this.peer = peer;
  }

  /** Writes the result, or explains on stderr why the job has none. Returns the exit code. */
  int write(JobId id) throws IOException {
    String path = "/jobs/" + id;
    JsonNode job = peer.call("GET", path);
    JsonNode result = job.path("result");
    JobJson.differingVersions(job).forEach(terminal::note);
    if (job.hasNonNull("failure")) {
      explainFailure(job);
      return ExitCode.SOFTWARE;
    }
    if (folder == null) {
      print(path + "/result", result.path("size").asLong(0));
      if (result.has("files")) {
        terminal.note("To save the result's files: grapevine result %s --save DIR".formatted(id));
      }
    } else if (!JobJson.hasFilesWithin(result)) {
      boolean isJson = text(result, "mediaType").startsWith(Content.JSON);
      String name =
          result
              .at("/files/0/name")
              .stringValueOpt()
              .orElse(isJson ? "result.json" : FileEntry.NAMELESS);
      save(path + "/result", folder, name, result);
    } else {
      // Fetch the full file list, because the job's JSON includes only the first hundred files.
      JsonNode listing =
          peer.call(path + "/result", Request.GET.with("Accept", PeerClient.LISTED_FILES));
      for (List<JsonNode> group : JobJson.groupsOf(listing.path("files"))) {
        Path place = folderFor(group, folder);
        for (JsonNode file : group) {
          save(
              path + "/files/" + new Digest(text(file, "digest")),
              place,
              JobJson.nameOf(file),
              file);
        }
      }
    }
    return ExitCode.OK;
  }

  private Path folderFor(List<JsonNode> group, Path given) throws IOException {
    Path target = terminal.folder().resolve(given);
    boolean needsSubfolder =
        group.size() > 1
            && group.stream()
                .anyMatch(
                    it ->
                        Files.exists(
                            target.resolve(JobJson.nameOf(it)), LinkOption.NOFOLLOW_LINKS));
    return needsSubfolder
        ? given.resolve(reserve(target, JobJson.SUBFOLDER, true).getFileName())
        : given;
  }

  private void explainFailure(JsonNode job) {
    JsonNode failure = job.path("failure");
    JsonNode attempt = job.path("attempts").path(job.path("attempts").size() - 1);
    String trace = text(failure.has("job") ? failure : attempt, "stackTrace").indent(0);
    String error = text(job, "status") + ": " + text(failure, "detail");
    terminal.err().println(Terminal.sanitizeLines(trace + error));
    if (job.hasNonNull("part")) {
      terminal.note("This is %s of job %s.".formatted(JobsCommand.part(job), text(job, "parent")));
    }
    if (failure.has("job")) {
      terminal.note("To see the failed part: grapevine show " + text(failure, "job"));
      if (!job.hasNonNull("part")) {
        terminal.note("To retry the failed parts: grapevine retry " + text(job, "id"));
      }
    } else if (attempt.hasNonNull("codeVersion")) {
      terminal.note("The last attempt ran on %s.".formatted(InspectCommand.workerOf(attempt)));
    }
  }

  private void print(String path, long size) throws IOException {
    try (var bar = new ProgressBar(terminal, "Downloading");
        InputStream result = new Download(peer, path, RETRY_TIMEOUT)) {
      if (terminal.isInteractive()) {
        Terminal.copyText(result, terminal.out());
        terminal.out().println();
      } else {
        bar.expect(size);
        bar.track(result).transferTo(terminal.out());
      }
    }
    if (terminal.out().checkError()) {
      throw new IOException("The result could not be written to stdout.");
    }
  }

  /** Downloads to a temporary file, which is renamed only once its digest has been verified. */
  private void save(String path, Path given, String name, JsonNode file) throws IOException {
    Path target = Files.createDirectories(terminal.folder().resolve(given));
    Path partial = target.resolve(UUID.randomUUID() + ".part");
    Path saved;
    try (var bar = new ProgressBar(terminal, "Downloading")) {
      bar.expect(file.path("size").asLong(0));
      Download.save(
          bar.track(new Download(peer, path, RETRY_TIMEOUT)), text(file, "digest"), partial);
      saved = reserve(target, FileEntry.baseName(name), false);
      Files.move(partial, saved, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(partial);
    }
    terminal.print(given.resolve(saved.getFileName()).toString());
  }

  /**
   * Reserves a name by creating the first unused path in the sequence a.png, a-2.png, a-3.png, etc.
   */
  private Path reserve(Path target, String name, boolean isFolder) throws IOException {
    while (true) {
      int number = lastNumbers.merge(target.resolve(name), 1, Integer::sum);

      try {
        Path path = target.resolve(JobJson.numbered(name, number));
        return isFolder ? Files.createDirectory(path) : Files.createFile(path);
      } catch (FileAlreadyExistsException _) {
        // Try the next number.
      }
    }
  }
}
