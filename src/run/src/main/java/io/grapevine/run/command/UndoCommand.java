package io.grapevine.run.command;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.commands.Command;
import io.grapevine.files.FileNames;
import io.grapevine.run.merge.FolderMerge;
import io.grapevine.run.merge.FolderMerge.Outcome;
import io.grapevine.run.receive.FetchedCaches;
import io.grapevine.run.receive.MergeReport;
import io.grapevine.run.rules.Project;
import io.grapevine.run.send.ResultFolder;
import io.grapevine.run.store.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** {@code grapevine undo}: takes back what a run has done to the project. */
record UndoCommand(Call call) {
  /** Returns 0 only if everything is as it was before the run. */
  int run() throws IOException {
    Terminal terminal = call.terminal();
    if (call.arguments().operands().size() != 1) {
      throw new UsageException("Name one run. The runs are listed by: grapevine jobs");
    }
    Run run = call.run();
    Outcome outcome = undo(run);
    MergeReport report = new MergeReport(outcome, viewpoint(run.project()));
    report.conflicts().forEach(terminal::say);
    if (!outcome.failures().isEmpty()) {
      terminal.say(report.failures());
    }
    boolean isWhole = outcome.conflicts().isEmpty() && outcome.failures().isEmpty();
    terminal.say(run + (isWhole ? " is undone" : " is partly undone") + report.summaryOfUndo());
    terminal
        .json()
        .line("undone")
        .with("number", run.number())
        .with("complete", isWhole)
        .with("files", new MergeReport(outcome, run.project()).toJson())
        .print();
    return isWhole ? Command.DONE : Command.FAILED;
  }

  private Outcome undo(Run run) throws IOException {
    try (var _ = run.lockFiles();
        var _ = run.lockFolder(run.project())) {
      if (run.items().isSweep() && !run.isClosed()) {
        throw new CommandException(
            "%s still brings files back. Wait for it with grapevine wait %s, or end it with grapevine cancel %<s"
                .formatted(run, run.number()));
      } else if (Files.notExists(run.undoLog())) {
        throw new CommandException(
            run.isClosed()
                ? run
                    + " has nothing to undo: it changed no file, is undone already, or is more than"
                    + " a week old."
                : "%s has brought nothing back yet. To end it: grapevine cancel %s"
                    .formatted(run, run.number()));
      } else if (!run.isClosed() && !call.jobs().isOver(run.job())) {
        throw new CommandException(
            "%s is not over, so its files would come again. End it first: grapevine cancel %s"
                .formatted(run, run.number()));
      } else if (!run.isClosed()) {
        // Otherwise the peer would bring the files back again.
        run.close(
            Run.Ending.withoutResult(
                Run.FAILED, run + " is undone; not all of its files had come back", true));
        call.runs().tryAgain(run);
      }
      FetchedCaches caches = new FetchedCaches(run);
      boolean wasMarked = !run.items().isSweep() && ResultFolder.unmark(run.resultFolder());
      try {
        caches.unmark();
        return new FolderMerge(
                run.project().root(),
                call.runs().cache().index("index", run.project().root()),
                run.name(),
                run.undoLog())
            .undo();
      } finally {
        caches.restore();
        if (wasMarked) {
          ResultFolder.mark(run.resultFolder(), run.launch().user());
        }
      }
    }
  }

  /** Paths are shown from where the user stands now, or else from the project's root. */
  private Project viewpoint(Project project) throws IOException {
    Path here = call.terminal().folder().toRealPath();
    Path root = project.root();
    return new Project(root, here.startsWith(root) ? FileNames.of(root.relativize(here)) : "");
  }
}
