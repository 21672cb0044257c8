package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.Words;
import io.grapevine.cli.launcher.ClassArchive;
import io.grapevine.files.Blocks;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.folder.FolderMerge;
import io.grapevine.run.folder.FolderMerge.Outcome;
import io.grapevine.run.folder.Project;
import io.grapevine.run.folder.RunChanges;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import tools.jackson.databind.JsonNode;

/** The result of a run without items: brings its files into the folder, and says what happened. */
record SingleRunResult(
    Terminal terminal, PeerClient peer, RunRecord run, JsonNode job, JsonNode result) {

  /** The command's own, within what a process can return. */
  static int exitCode(JsonNode result) {
    int code = result.path("exitCode").asInt(RunRecord.FAILED);
    return code < 0 || code > 255 ? RunRecord.FAILED : code;
  }

  /** The number of a job's latest attempt; 0 before the first. */
  static int attempt(JsonNode job) {
    return job.path("attempts")
        .valueStream()
        .mapToInt(it -> it.path("number").asInt(0))
        .max()
        .orElse(0);
  }

  /** The paths of the caches that the workspace had after the command, the largest first. */
  static List<String> caches(JsonNode result) {
    return result.path("caches").valueStream().map(it -> it.path("path").asString("")).toList();
  }

  /** The tree with the output and the files; empty if the command left nothing. */
  static Optional<BlobId> outputs(JsonNode result) throws CommandException {
    Optional<BlobId> tree = BlobId.ofText(result.path("outputs").asString(""));
    if (tree.isEmpty() && result.hasNonNull("outputs")) {
      throw new CommandException("The machine sent a malformed result. Look at its log.");
    }
    return tree;
  }

  /** The requester has the files of each result. If it has lost them, the worker may have them. */
  static List<String> sources(JsonNode job, String worker) {
    String requester = job.path("requester").asString("");
    return PeerId.ofText(worker).isPresent() ? List.of(requester, worker) : List.of(requester);
  }

  /**
   * Safe to repeat. Returns the lines for the user.
   *
   * @throws CommandException with those lines, if some files could not be written. All others are
   *     here then
   */
  String bringBack(StatusLine status) throws IOException {
    List<String> lines = new ArrayList<>();
    String machine = result.path("machine").asString("the other machine");
    long fetched = result.path("bytesFetched").asLong(Long.MAX_VALUE);
    Tree sent = run.sentTree();
    if (run.withSize > sent.size() && fetched < run.withSize / 2) {
      List<String> names = new ArrayList<>();
      for (String path : run.arguments().all(RunOption.WITH)) {
        names.add(String.valueOf(run.folder.resolve(path).normalize().getFileName()));
      }
      lines.add(
          "%s %s already on %s; sent %s of %s"
              .formatted(
                  Words.some(names),
                  names.size() == 1 ? "was" : "were",
                  machine,
                  Words.size(fetched),
                  Words.size(run.withSize + sent.size())));
    }
    if (result.path("outOfMemory").asBoolean(false)) {
      lines.add("the command ran out of memory on " + machine + ". Ask for more with --memory");
    }
    if (exitCode(result) == RunRecord.NOT_FOUND) {
      String program = run.arguments().operands().getFirst();
      adviceOnShellSyntax(program)
          .or(() -> adviceOnLineEnds(run.project, program))
          .ifPresent(lines::add);
    }
    Outcome outcome = merge(sent, status);
    if (isGitChanged()) {
      lines.add(
          "the command changed HEAD or refs of git, which never come back; so your files are as"
              + " they were"
              + (outcome.changes().isEmpty() ? "" : ", and its files are in " + run.name() + "/"));
    }
    MergeReport report = new MergeReport(outcome, run.project);
    KnownWorkspaces workspaces = new KnownWorkspaces(terminal, run.project);
    boolean isFresh = run.arguments().has(RunOption.FRESH);
    lines.addAll(isFresh ? List.of() : workspaces.missedBy(result, !run.isDetached));
    lines.addAll(report.warnings());
    List<String> out = new RunRequest(run.arguments(), run.items, run.project).out(0);
    List<String> unmatched = unmatched(run, out, result);
    if (!unmatched.isEmpty()) {
      lines.add("--out " + String.join(", --out ", unmatched) + " matched nothing");
    }
    lines.add(
        (exitCode(result) == 0 ? "" : "exit code " + exitCode(result) + " after ")
            + Words.time(result.path("seconds").asDouble(0))
            + report.summary()
            + workspaces.learn(result, isFresh));
    if (!outcome.failures().isEmpty()) {
      throw new CommandException(report.failures() + "\n" + String.join("\n", lines));
    }
    RunJson.saveResult(run, result, outcome);
    return String.join("\n", lines);
  }

  /** What to write instead of a program that was not found, if only a shell would understand it. */
  static Optional<String> adviceOnShellSyntax(String program) {
    if (program.matches("(?s).*[\\s;|&].*")) {
      return Optional.of("There is no shell. Give the words one by one, or write: sh -c '…'");
    } else if (program.matches("[A-Za-z_]\\w*=.*")) {
      String name = program.substring(0, program.indexOf('='));
      return Optional.of("There is no shell. To set a variable, write: --env " + name + "=…");
    }
    return Optional.empty();
  }

  /** Git for Windows checks scripts out with CRLF, and Unix then looks for "/bin/sh\r". */
  static Optional<String> adviceOnLineEnds(Project project, String program) {
    try {
      Path script = project.resolve(program);
      if (!Files.isRegularFile(script)) {
        return Optional.empty();
      }
      try (InputStream in = Files.newInputStream(script)) {
        return new String(in.readNBytes(256), ISO_8859_1).matches("#![^\n]*\r\n(?s).*")
            ? Optional.of(program + " has the line ends of Windows (CRLF). Save it with LF.")
            : Optional.empty();
      }
    } catch (IOException noScript) {
      return Optional.empty();
    }
  }

  /** The changes in a result whose tree the peer has. */
  static RunChanges changes(JsonNode result, Tree outputs, Blocks blocks) {
    return new RunChanges(
        result.path("outputs").asString(""),
        outputs,
        blocks,
        nanos(result.path("startedAt")),
        nanos(result.path("endedAt")));
  }

  private static long nanos(JsonNode time) {
    try {
      return Instant.EPOCH.until(Instant.parse(time.asString("")), ChronoUnit.NANOS);
    } catch (DateTimeException | ArithmeticException malformed) {
      return 0;
    }
  }

  private Outcome merge(Tree sent, StatusLine status) throws IOException {
    FileClient client = new FileClient(peer);
    String worker = result.path("peerId").asString("");
    Tree all = Tree.EMPTY;
    for (BlobId outputs : outputs(result).stream().toList()) {
      client.fetch(outputs, sources(job, worker), new ProgressBar(run + " fetches", status::show));
      all = client.tree(outputs);
    }
    MergeLock lock = new MergeLock(run);
    try (var _ = lock.acquire()) {
      lock.endEarly(run.id);
      if (all.entry("files") == null && all.entry("deleted") == null && !lock.hasBegun(run.id)) {
        return Outcome.NONE;
      }
      ClassArchive.noteAllLoaded();
      Blocks blocks = client.blocks(all, new ProgressBar(run + " gets", status::show));
      return merge(sent, changes(result, all, blocks));
    }
  }

  private Outcome merge(Tree sent, RunChanges changes) throws IOException {
    RunFiles files = new RunFiles(terminal, peer, run);
    FolderMerge merge = files.folder().merge(run.name(), run.undoLog());
    if (!isGitChanged()) {
      Outcome outcome =
          merge.merge(sent, run.sentNanos(), attempt(job), changes, files.rules(sent));
      files.noteReturned(outcome.changes());
      if (run.arguments().has(RunOption.OUT)) {
        new FetchedCaches(run).mark(caches(result), outcome.changes(), files.rules(sent));
      }
      return outcome;
    }
    // What came early is taken back, so that the project is as it was.
    RunChanges none = new RunChanges("none", Tree.EMPTY, changes.blocks(), 0, 0);
    Outcome _ = merge.merge(sent, run.sentNanos(), attempt(job), none, files.rules(sent));
    if (changes.outputs().entry("files") == null) {
      return Outcome.NONE;
    }
    String folder = FileNames.join(run.project.directory(), run.name());
    Outcome outcome = merge.setAside(changes, files.rules(sent), path -> folder + "/" + path);
    ResultFolder.mark(run.folder.resolve(run.name()));
    return outcome;
  }

  private boolean isGitChanged() {
    return result.path("gitChanged").asBoolean(false);
  }

  /**
   * The patterns of {@code --out} that matched nothing, as the user wrote them.
   *
   * @param sent the patterns as the worker got them
   */
  static List<String> unmatched(RunRecord run, List<String> sent, JsonNode result)
      throws IOException {
    List<String> reported = Json.strings(result.path("unmatched"));
    if (reported.isEmpty()) {
      return List.of();
    }
    List<String> written = run.arguments().all(RunOption.OUT);
    return IntStream.range(0, written.size())
        .filter(i -> reported.contains(sent.get(i)))
        .mapToObj(written::get)
        .distinct()
        .toList();
  }
}
