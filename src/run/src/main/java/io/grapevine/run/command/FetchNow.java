package io.grapevine.run.command;

import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.Words;
import io.grapevine.cli.commands.Command;
import io.grapevine.files.FileNames;
import io.grapevine.run.command.EarlyFetch.Brought;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/** {@code grapevine fetch} for a run whose command is running. */
record FetchNow(Terminal terminal, PeerClient peer, RunRecord run, StatusLine status) {
  /**
   * Brings what the command has changed so far.
   *
   * @return the exit code; empty if the run has nothing to bring yet or is over, so that the caller
   *     waits for its end
   */
  OptionalInt bring() throws IOException {
    if (run.isClosed() || run.id.isEmpty() || run.items.isSweep()) {
      return OptionalInt.empty();
    }
    Optional<Brought> brought = Optional.empty();
    try {
      if (!isRunning()) {
        return OptionalInt.empty();
      }
      ProgressBar bar = new ProgressBar(run + " gets", status::show);
      try (EarlyFetch fetch = EarlyFetch.open(terminal, peer, run, run.id, bar)) {
        brought = fetch.bring(List.of(""));
      }
      if (!isRunning()) {
        return OptionalInt.empty();
      }
    } catch (PeerException lost) {
      if (lost.isTemporary() && lost.status() != PeerException.NO_ANSWER) {
        status.say(run + " has not begun or cannot be reached, so this waits for its end");
      }
      return OptionalInt.empty();
    }
    if (brought.isEmpty()) {
      status.say(run + " has changed no file yet, so this waits for its end");
      return OptionalInt.empty();
    }
    return OptionalInt.of(report(brought.get()));
  }

  private boolean isRunning() throws IOException {
    return peer.call("GET", run.path()).path("status").asString("").equals("RUNNING");
  }

  private int report(Brought brought) throws IOException {
    MergeReport report = new MergeReport(brought.outcome(), run.project);
    report.warnings().forEach(status::say);
    if (!brought.unread().isEmpty()) {
      List<String> names = brought.unread().stream().map(FileNames::printable).toList();
      status.say("not brought, since it cannot be read there now: " + Words.some(names));
    }
    status.say(report.failures());
    String news = report.summary().isEmpty() ? "; nothing is new" : report.summary();
    status.say("%s goes on%s".formatted(run, news));
    terminal
        .json()
        .line("fetched")
        .with("number", run.number)
        .with("files", report.toJson())
        .print();
    return brought.outcome().failures().isEmpty() ? Command.DONE : RunRecord.FAILED;
  }
}
