package io.grapevine.run.command;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Words;
import io.grapevine.cli.commands.Command;
import io.grapevine.files.FileNames;
import io.grapevine.job.JobId;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.receive.EarlyFetch;
import io.grapevine.run.receive.MergeReport;
import io.grapevine.run.receive.SweepLanding;
import io.grapevine.run.send.ProgressBar;
import io.grapevine.run.store.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * {@code grapevine fetch}: brings what a running command has written so far, waits for the files of
 * a run that has written none, and brings those of a closed run once more.
 */
record FetchCommand(Call call) {
  int run() throws IOException {
    Run run = call.run();
    // If the run's folder is gone for good, an empty one may stand in, since nothing in it can be
    // harmed.
    // A sweep would not bring again what it has merged already.
    if (!run.items().isSweep() && !run.cameFrom(run.project())) {
      try (Stream<Path> entries = Files.list(call.project().root())) {
        if (entries.findAny().isEmpty()) {
          run.moveTo(call.project().root());
        }
      }
    }

    JobId job = run.job();
    OptionalInt early =
        job == null || run.items().isSweep() || !call.jobs().isRunning(job)
            ? OptionalInt.empty()
            : bringEarly(run, job);
    int code = early.isPresent() ? early.getAsInt() : bringAll(run);
    call.printJson(run);
    return code;
  }

  /** Returns nothing if the run has nothing to bring yet, or is over by now. */
  private OptionalInt bringEarly(Run run, JobId job) throws IOException {
    StatusLine status = call.status();
    Optional<EarlyFetch.Brought> brought;
    try (EarlyFetch fetch =
            new EarlyFetch(
                run,
                job,
                call.jobs(),
                call.runs().cache(),
                new ProgressBar(run + " gets", run::showTransfer));
        var _ = run.listen(() -> Thread.ofVirtual().start(() -> showTransfer(run)))) {
      call.session().onEnd(fetch::close);
      brought = fetch.bring(List.of(""));
    } catch (IOException failed) {
      if (EarlyFetch.isLocal(failed)) {
        throw failed;
      } else if (RunJobs.isTemporary(failed)) {
        status.say(run + " has not begun or cannot be reached, so this waits for its end");
      }
      return OptionalInt.empty();
    } finally {
      run.showTransfer("");
    }
    if (!call.jobs().isRunning(job)) {
      return OptionalInt.empty();
    } else if (brought.isEmpty()) {
      status.say(run + " has changed no file yet, so this waits for its end");
      return OptionalInt.empty();
    }
    return OptionalInt.of(report(run, brought.get()));
  }

  /** The merge has the run's lock, so it must not wait for a client that does not read. */
  private void showTransfer(Run run) {
    Optional.of(run.transfer()).filter(bar -> !bar.isEmpty()).ifPresent(call.status()::show);
  }

  private int report(Run run, EarlyFetch.Brought brought) {
    StatusLine status = call.status();
    MergeReport report = new MergeReport(brought.outcome(), run.project());
    report.warnings().forEach(status::say);
    if (!brought.unread().isEmpty()) {
      List<String> names = brought.unread().stream().map(FileNames::printable).toList();
      status.say("not brought, since it cannot be read there now: " + Words.some(names));
    }
    status.say(report.failures());
    status.say(
        "%s goes on%s"
            .formatted(run, report.summary().isEmpty() ? "; nothing is new" : report.summary()));
    call.terminal()
        .json()
        .line("fetched")
        .with("number", run.number())
        .with("files", report.toJson())
        .print();
    return brought.outcome().failures().isEmpty() ? Command.DONE : Run.FAILED;
  }

  private int bringAll(Run run) throws IOException {
    boolean isRepeated = call.runs().fetchAgain(run);
    int code = Follower.watch(call, run, Follower.Role.SILENT, call.terminal());
    if (!isRepeated || !run.items().isSweep()) {
      return code;
    }
    String missing;
    try (var _ = run.lockFiles();
        var _ = run.lockFolder(run.project())) {
      List<String> lost =
          run.isClosed()
              ? new SweepLanding(run, call.jobs(), call.runs().cache()).restoreDeleted()
              : List.of();
      missing =
          lost.isEmpty() ? "" : "deleted here, and no machine has it any more: " + Words.some(lost);
    } catch (IOException failed) {
      missing = "files of " + run + " are missing: " + CommandException.explain(failed);
    }
    call.status().say(missing);
    return code == 0 && !missing.isEmpty() ? Run.FAILED : code;
  }
}
