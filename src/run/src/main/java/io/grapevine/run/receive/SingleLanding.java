package io.grapevine.run.receive;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.Words;
import io.grapevine.files.Blocks;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.job.Failure;
import io.grapevine.job.Job;
import io.grapevine.job.JobStatus;
import io.grapevine.job.StopSignal;
import io.grapevine.run.folder.FolderMerge;
import io.grapevine.run.folder.FolderMerge.Outcome;
import io.grapevine.run.folder.Project;
import io.grapevine.run.folder.RunChanges;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.request.RunOption;
import io.grapevine.run.send.ProgressBar;
import io.grapevine.run.send.ProjectFiles;
import io.grapevine.run.send.ResultFolder;
import io.grapevine.run.store.ProjectCache;
import io.grapevine.run.store.Run;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/** Lands the result of a run without items, and says what has happened. */
record SingleLanding(Run run, RunJobs jobs, ProjectCache cache) implements Landing {

  @Override
  public Run.Ending finish(Job job) throws IOException {
    JsonNode json = jobs.result(job).orElse(null);
    if (json == null) {
      return withoutResult(job);
    }
    CommandResult result = CommandResult.of(json);
    Tree sent = run.sentTree();
    Outcome outcome = merge(job, result, sent);
    MergeReport files = new MergeReport(outcome, run.project());
    String report = String.join("\n", describe(result, sent, files));
    if (!outcome.failures().isEmpty()) {
      throw new CommandException(files.failures() + "\n" + report);
    }
    Map<String, Object> facts = new LinkedHashMap<>();
    facts.put("exitCode", result.exitCode());
    facts.put("machine", result.machine());
    facts.put("seconds", result.seconds());
    facts.put("outOfMemory", result.isOutOfMemory());
    facts.put("files", files.toJson());
    int code = result.exitCode();
    // The worker notices the end of the time first if this machine sleeps.
    if (job.status() == JobStatus.EXPIRED || result.isTimedOut()) {
      code = Run.TIMED_OUT;
      report = run + " is out of time\n" + report;
    } else if (job.status() == JobStatus.CANCELLED) {
      boolean hasDecided =
          code != 0 && run.signal().filter(it -> !it.covers(StopSignal.TERMINATE)).isPresent();
      code = hasDecided ? code : Run.CANCELLED;
      report = run + " is cancelled\n" + report;
    }
    return new Run.Ending(code, report, true, Json.read(Json.write(facts)));
  }

  private Run.Ending withoutResult(Job job) {
    boolean hasBegun = jobs.hasBegun(job);
    return switch (job.status()) {
      case CANCELLED -> Run.Ending.withoutResult(Run.CANCELLED, run + " is cancelled", hasBegun);
      case EXPIRED -> Run.Ending.withoutResult(Run.TIMED_OUT, run + " is out of time", hasBegun);
      default -> {
        String why =
            Optional.ofNullable(job.outcome())
                .map(it -> it.failure())
                .map(Failure::detail)
                .orElse("Its result is lost.");
        yield Run.Ending.withoutResult(Run.FAILED, run + " failed: " + why, hasBegun);
      }
    };
  }

  private List<String> describe(CommandResult result, Tree sent, MergeReport files)
      throws IOException {
    List<String> lines = new ArrayList<>();
    long withSize = run.sent().withSize();
    if (withSize > sent.size() && result.bytesFetched() < withSize / 2) {
      List<String> names = new ArrayList<>();
      for (String path : run.arguments().all(RunOption.WITH)) {
        names.add(String.valueOf(run.project().resolve(path).getFileName()));
      }
      lines.add(
          "%s %s already on %s; sent %s of %s"
              .formatted(
                  Words.some(names),
                  names.size() == 1 ? "was" : "were",
                  result.machine(),
                  Words.size(result.bytesFetched()),
                  Words.size(withSize + sent.size())));
    }
    if (result.isOutOfMemory()) {
      lines.add(
          "the command ran out of memory on " + result.machine() + ". Ask for more with --memory");
    }
    if (result.exitCode() == Run.NOT_FOUND) {
      String program = run.arguments().operands().getFirst();
      adviceOnShellSyntax(program)
          .or(() -> adviceOnLineEnds(run.project(), program))
          .ifPresent(lines::add);
    }
    if (result.isGitChanged()) {
      lines.add(
          "the command changed HEAD or refs of git, which never come back; so your files are as"
              + " they were"
              + (files.outcome().changes().isEmpty()
                  ? ""
                  : ", and its files are in " + run.name() + "/"));
    }
    KnownWorkspaces workspaces = new KnownWorkspaces(cache, run.project());
    boolean isFresh = run.arguments().has(RunOption.FRESH);
    lines.addAll(
        isFresh ? List.of() : workspaces.missedBy(result, !run.launch().streams().isDetached()));
    lines.addAll(files.warnings());
    List<String> unmatched = result.unmatchedAsWritten(run.request(), 0);
    if (!unmatched.isEmpty()) {
      lines.add("--out " + String.join(", --out ", unmatched) + " matched nothing");
    }
    lines.add(
        (result.exitCode() == 0 ? "" : "exit code " + result.exitCode() + " after ")
            + Words.time(result.seconds())
            + files.summary()
            + workspaces.learn(result, isFresh));
    return lines;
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

  private Outcome merge(Job job, CommandResult result, Tree sent) throws IOException {
    ResultTrees trees = new ResultTrees(jobs);
    Tree outputs =
        trees
            .read(result)
            .orElseThrow(() -> new CommandException("No machine has its files any more."));
    // Without an undo log, no file has come early either.
    if (outputs.entry("files") == null
        && outputs.entry("deleted") == null
        && Files.notExists(run.undoLog())) {
      return Outcome.NONE;
    }
    ProgressBar bar = new ProgressBar(run + " gets", run::showTransfer);
    bar.expect(outputs.size());
    Blocks stored = trees.blocks();
    Blocks counted =
        digest -> {
          byte[] block = stored.read(digest);
          bar.advance(block.length);
          return block;
        };
    return merge(
        result, result.changes(outputs, counted), sent, job.attempts().getLast().id().number());
  }

  private Outcome merge(CommandResult result, RunChanges changes, Tree sent, int attempt)
      throws IOException {
    ProjectFiles files = ProjectFiles.of(cache, run);
    List<String> out = run.request().out(0);
    FolderMerge merge = files.folder().merge(run.name(), run.undoLog());
    long sentNanos = run.sent().scannedNanos();
    if (!result.isGitChanged()) {
      Outcome outcome = merge.merge(sent, sentNanos, attempt, changes, files.rules(sent, out));
      files.noteReturned(outcome.changes());
      if (run.arguments().has(RunOption.OUT)) {
        new FetchedCaches(run)
            .mark(result.caches().keySet(), outcome.changes(), files.rules(sent, out));
      }
      return outcome;
    }
    // What came early is taken back, so that the project is as it was.
    RunChanges none = new RunChanges("none", Tree.EMPTY, changes.blocks(), 0, 0);
    Outcome _ = merge.merge(sent, sentNanos, attempt, none, files.rules(sent, out));
    if (changes.outputs().entry("files") == null) {
      return Outcome.NONE;
    }
    String folder = FileNames.join(run.project().directory(), run.name());
    Outcome outcome = merge.setAside(changes, files.rules(sent, out), path -> folder + "/" + path);
    ResultFolder.mark(run.resultFolder(), run.launch().user());
    return outcome;
  }
}
