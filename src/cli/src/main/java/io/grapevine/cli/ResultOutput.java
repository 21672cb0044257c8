package io.grapevine.cli;

import static io.grapevine.cli.ListCommand.text;

import io.grapevine.coordination.machine.FileLayout;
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
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/** Writes the result of a job to stdout or into a folder, for {@code result} and {@code submit}. */
final class ResultOutput {
  /** The folder for a group of files of which a name is taken. */
  static final String SUBFOLDER = "files";

  private static final Duration PATIENCE = Duration.ofMinutes(1);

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
    InspectCommand.differingVersions(job).forEach(terminal::note);
    if (job.hasNonNull("failure")) {
      explainFailure(job);
      return ExitCode.SOFTWARE;
    }
    if (folder == null) {
      print(path + "/result", result.path("size").asLong(0));
      if (result.has("files")) {
        terminal.note("To save the result's files: grapevine result %s --save DIR".formatted(id));
      }
    } else if (!hasFilesWithin(result)) {
      boolean isJson = text(result, "mediaType").startsWith(Content.JSON);
      String name =
          result
              .at("/files/0/name")
              .stringValueOpt()
              .orElse(isJson ? "result.json" : FileEntry.NAMELESS);
      save(path + "/result", folder, name, result);
    } else {
      // The job itself lists only the first hundred files.
      JsonNode listing =
          peer.call(path + "/result", it -> it.setHeader("Accept", PeerClient.LISTED_FILES));
      for (List<JsonNode> group : groupsOf(listing.path("files"))) {
        Path place = folderFor(group, folder);
        for (JsonNode file : group) {
          save(path + "/files/" + new Digest(text(file, "digest")), place, nameOf(file), file);
        }
      }
    }
    return ExitCode.OK;
  }

  /**
   * Divides the files of a result as {@link FileLayout} does, so a name that is taken begins a
   * further group. The files of a group may name each other, as a playlist names its segments. So
   * only one that is alone in its group may be renamed.
   */
  static List<List<JsonNode>> groupsOf(JsonNode files) {
    List<List<JsonNode>> groups = new ArrayList<>();
    Set<String> taken = new HashSet<>();
    for (JsonNode file : files) {
      String name = FileLayout.folded(nameOf(file));
      if (groups.isEmpty() || taken.contains(name)) {
        groups.add(new ArrayList<>());
        taken.clear();
      }
      taken.add(name);
      groups.getLast().add(file);
    }
    return groups;
  }

  /** Whether a result is a value with files in it, rather than one file or none. */
  static boolean hasFilesWithin(JsonNode result) {
    return !result.at("/files/0/place").asString("").isEmpty();
  }

  static String nameOf(JsonNode file) {
    return FileEntry.baseName(text(file, "name"));
  }

  private Path folderFor(List<JsonNode> group, Path given) throws IOException {
    Path target = terminal.folder().resolve(given);
    boolean needsOwn =
        group.size() > 1
            && group.stream()
                .anyMatch(
                    it -> Files.exists(target.resolve(nameOf(it)), LinkOption.NOFOLLOW_LINKS));
    return needsOwn ? given.resolve(reserve(target, SUBFOLDER, true).getFileName()) : given;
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
        terminal.note("To repeat what has failed: grapevine retry " + text(job, "id"));
      }
    } else if (attempt.hasNonNull("codeVersion")) {
      terminal.note("The last attempt ran on %s.".formatted(InspectCommand.workerOf(attempt)));
    }
  }

  private void print(String path, long size) throws IOException {
    try (var bar = new ProgressBar(terminal, "Downloading");
        InputStream result = new Download(peer, path, PATIENCE)) {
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

  /** A file gets its name only when it is complete and has the right digest. */
  private void save(String path, Path given, String name, JsonNode file) throws IOException {
    Path target = Files.createDirectories(terminal.folder().resolve(given));
    Path partial = target.resolve(UUID.randomUUID() + ".part");
    Path saved;
    try (var bar = new ProgressBar(terminal, "Downloading")) {
      bar.expect(file.path("size").asLong(0));
      Download.save(bar.track(new Download(peer, path, PATIENCE)), text(file, "digest"), partial);
      saved = reserve(target, FileEntry.baseName(name), false);
      Files.move(partial, saved, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(partial);
    }
    terminal.print(given.resolve(saved.getFileName()).toString());
  }

  /** Creates the first of a.png, a-2.png, a-3.png and so on that does not exist. */
  private Path reserve(Path target, String name, boolean isFolder) throws IOException {
    while (true) {
      int number = lastNumbers.merge(target.resolve(name), 1, Integer::sum);

      try {
        Path path = target.resolve(numbered(name, number));
        return isFolder ? Files.createDirectory(path) : Files.createFile(path);
      } catch (FileAlreadyExistsException _) {
        // The next number may be free.
      }
    }
  }

  static String numbered(String name, int number) {
    return number == 1 ? name : name.replaceFirst("(?s)^.[^.]*", "$0-" + number);
  }
}
