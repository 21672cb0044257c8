package io.grapevine.run.receive;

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
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.merge.FolderMerge;
import io.grapevine.run.merge.FolderMerge.Outcome;
import io.grapevine.run.merge.SweepMerge;
import io.grapevine.run.request.MissingProgram;
import io.grapevine.run.request.RunOption;
import io.grapevine.run.result.RunChanges;
import io.grapevine.run.result.RunResult;
import io.grapevine.run.send.ProgressBar;
import io.grapevine.run.send.ResultFolder;
import io.grapevine.run.store.ProjectCache;
import io.grapevine.run.store.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/** Lands the result of a run without items, and says what has happened. */
final class SingleLanding extends Landing {
  SingleLanding(Run run, RunJobs jobs, ProjectCache cache) throws IOException {
    super(run, jobs, cache);
  }

  @Override
  public Run.Ending finish(Job job) throws IOException {
    JsonNode json = jobs.result(job).orElse(null);
    if (json == null) {
      return withoutResult(job);
    }
    RunResult result = RunResult.of(json);
    Outcome outcome = merge(job, result).orElse(null);
    if (outcome == null) {
      return Run.Ending.withoutResult(Run.FAILED, "No machine has its files any more.", true);
    }
    MergeReport merged = new MergeReport(outcome, run.project());
    int code = exitCode(job, result);
    String report = String.join("\n", describe(result, merged, code));
    if (!outcome.failures().isEmpty()) {
      throw new CommandException(merged.failures() + "\n" + report);
    }
    Map<String, Object> facts = new LinkedHashMap<>();
    facts.put("exitCode", result.exitCode());
    facts.put("machine", result.machine());
    facts.put("seconds", result.seconds());
    facts.put("outOfMemory", result.outOfMemory());
    facts.put("files", merged.toJson());
    if (isOutOfTime(job, result)) {
      report = run + " is out of time\n" + report;
    } else if (job.status() == JobStatus.CANCELLED) {
      report = run + " is cancelled\n" + report;
    }
    return new Run.Ending(code, report, true, Json.read(Json.write(facts)));
  }

  /** The worker notices the timeout first if this machine sleeps. */
  private static boolean isOutOfTime(Job job, RunResult result) {
    return job.status() == JobStatus.EXPIRED || result.timedOut();
  }

  /**
   * The code that the user's shell gets. After a single Ctrl+C, a failing command keeps its own.
   */
  private int exitCode(Job job, RunResult result) {
    if (isOutOfTime(job, result)) {
      return Run.TIMED_OUT;
    }
    boolean hasDecided =
        result.exitCode() != 0
            && run.signal().filter(it -> !it.covers(StopSignal.TERMINATE)).isPresent();
    return job.status() == JobStatus.CANCELLED && !hasDecided ? Run.CANCELLED : result.exitCode();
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

  private List<String> describe(RunResult result, MergeReport merged, int exitCode)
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
    if (result.outOfMemory()) {
      lines.add(
          "the command ran out of memory on " + result.machine() + ". Ask for more with --memory");
    }
    if (result.exitCode() == Run.NOT_FOUND) {
      MissingProgram.adviceOnShellSyntax(run.arguments().operands().getFirst())
          .ifPresent(lines::add);
    }
    if (result.gitChanged()) {
      lines.add(
          "the command changed HEAD or refs of git, which never come back; so your files are as"
              + " they were"
              + (merged.outcome().changes().isEmpty()
                  ? ""
                  : ", and its files are in " + run.name() + "/"));
    }

    KnownWorkspaces workspaces = new KnownWorkspaces(cache, run.project());
    boolean isFresh = run.arguments().has(RunOption.FRESH);
    lines.addAll(
        isFresh ? List.of() : workspaces.missedBy(result, !run.launch().streams().isDetached()));
    lines.addAll(describe(result.remarks(), result.machine(), run.project()));
    lines.addAll(merged.warnings());
    List<String> unmatched = unmatched(0, result);
    if (!unmatched.isEmpty()) {
      lines.add("--out " + String.join(", --out ", unmatched) + " matched nothing");
    }
    lines.add(
        (exitCode == 0 ? "" : "exit code " + exitCode + " after ")
            + Words.time(result.seconds())
            + merged.summary()
            + (isFresh ? "" : workspaces.learn(result)));
    return lines;
  }

  /** Empty if no machine has the files of the result any more. */
  private Optional<Outcome> merge(Job job, RunResult result) throws IOException {
    beginRound();
    ProgressBar bar = new ProgressBar(run + " gets", run::showTransfer);
    Blocks stored = trees.blocks();
    Blocks counted =
        digest -> {
          byte[] block = stored.read(digest);
          bar.advance(block.length);
          return block;
        };
    SweepMerge.ItemResult item = receive(0, result, counted).orElse(null);
    if (item == null) {
      return Optional.empty();
    }
    Tree outputs = item.changes().outputs();
    // Without an undo log, no file has come early either.
    if (outputs.entry("files") == null
        && outputs.entry("deleted") == null
        && Files.notExists(run.undoLog())) {
      return Optional.of(Outcome.NONE);
    }
    bar.expect(outputs.size());
    // If the files stay apart, this merge only takes back what came early.
    RunChanges inPlace =
        item.staysApart() ? new RunChanges("none", Tree.EMPTY, counted, 0, 0) : item.changes();
    int attempt = job.attempts().getLast().id().number();
    try (var _ = run.lockFolder(files.project())) {
      FolderMerge merge = files.merge(run);
      Outcome outcome =
          merge.merge(sent, run.sent().scannedNanos(), attempt, inPlace, item.rules());
      if (item.staysApart()) {
        String folder = FileNames.join(run.project().directory(), run.name());
        outcome = merge.setAside(item.changes(), item.rules(), path -> folder + "/" + path);
        ResultFolder.mark(run.resultFolder(), run.launch().user());
      }
      recordMerge(outcome.changes());
      return Optional.of(outcome);
    }
  }
}
