package io.grapevine.run.command;

import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Terminal;
import io.grapevine.job.StopSignal;
import io.grapevine.os.Platform;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Shows a run in the terminal until it is over. It outlasts a restart of the peer, and sleep. */
final class RunFollower {
  /** What the terminal is to the run. */
  enum Role {
    /** It has started the run, and gives it its input. */
    OWNER,
    /** It shows the output. */
    READER,
    /** It waits for the end. */
    SILENT
  }

  /** As after SIGPIPE. */
  private static final int UNREAD = 141;

  private static final long PAUSE_MILLIS_MAX = 500;

  /** Between looks at a job whose console is connected, and so reports each change. */
  private static final long QUIET_MILLIS_MAX = 5000;

  /** Tries in a row that fail before the peer has said anything about the job. */
  private static final int FAILURES_MAX = 3;

  /** For the last output of a run that has no result. */
  private static final long LAST_OUTPUT_MILLIS = 1000;

  /** Between two questions whether the machine of the run is connected. */
  private static final long CONTACT_NANOS = 5_000_000_000L;

  private final Terminal terminal;
  private final PeerClient peer;
  private final RunRecord run;
  private final Role role;
  private final StatusLine status;
  private final RunWatch watch;

  private @Nullable RunOutput output;
  private @Nullable RunTerminal remote;
  private @Nullable EveryMachine machines;
  private int attempt;
  private long contactCheckedAt = System.nanoTime();
  private String absence = "";

  RunFollower(Terminal terminal, PeerClient peer, RunRecord run, Role role, StatusLine status) {
    this.terminal = terminal;
    this.peer = peer;
    this.run = run;
    this.role = role;
    this.status = status;
    watch = new RunWatch(terminal, peer, run, status);
  }

  /** Follows a run whose terminal this one is connected with, and closes that connection. */
  int follow(RunTerminal ofRun) throws IOException {
    try (ofRun) {
      remote = ofRun;
      return follow();
    }
  }

  /** Returns the run's exit code. */
  int follow() throws IOException {
    try (var _ = role == Role.SILENT ? null : watch.attach()) {
      return followToEnd();
    }
  }

  private int followToEnd() throws IOException {
    long began = System.nanoTime();
    while (true) {
      look();
      if (output != null && output.isUnread()) {
        if (role != Role.OWNER) {
          return output.isIncomplete() ? RunRecord.FAILED : UNREAD;
        }
        run.requestCancel(StopSignal.TERMINATE);
      }
      if (run.isClosed()) {
        return end();
      }
      if (!watch.problem().isEmpty() && (watch.isFinal() || watch.failures() >= FAILURES_MAX)) {
        return giveUp();
      }
      // A short run is over soon after its end, and a long one costs little.
      long share = (System.nanoTime() - began) / 20_000_000;
      long pause = Math.clamp(share, 10, PAUSE_MILLIS_MAX);
      if (output == null || output.await(0)) {
        pause(output == null ? pause : pause / 5);
      } else {
        output.awaitNews(watch.isRunning() ? Math.clamp(share, 10, QUIET_MILLIS_MAX) : pause);
      }
    }
  }

  private void look() throws IOException {
    try {
      watch.look();
    } catch (PeerException lost) {
      if (run.isClosed()) {
        return;
      }
      status.say(
          lost.status() == PeerException.NO_ANSWER
              ? "your peer does not answer; " + run + " is not lost, and this command waits for it"
              : run + " waits: " + lost.getMessage());
      pause(PAUSE_MILLIS_MAX);
      return;
    }
    if (!run.items.isSweep()) {
      showAttempt(watch.job());
      showAbsence();
    } else if (!run.machines.isEmpty()) {
      machines = machines == null ? new EveryMachine(run) : machines;
      machines.printNews(terminal.out(), status);
    }
    if (run.isClosed()) {
      return;
    } else if (!watch.problem().isEmpty()) {
      if (watch.isRunning()) {
        status.say(run + " goes on, but its files cannot come back now: " + watch.problem());
      }
    } else if (watch.isWaiting()) {
      status.say(run + " " + watch.state());
    } else if (run.items.isSweep() && !watch.state().isEmpty()) {
      status.show(run + " " + watch.state());
    } else if (output == null || !output.hasPrinted()) {
      String message = watch.job().path("progress").path("message").asString("");
      if (!message.isEmpty()) {
        status.show(run + ": " + message);
      }
    }
  }

  /** Names the machine before the first output, and again when another one takes over. */
  private void showAttempt(JsonNode job) throws IOException {
    for (JsonNode one : job.path("attempts")) {
      int number = one.path("number").asInt(0);
      if (number <= attempt || !one.hasNonNull("startedAt")) {
        continue;
      }
      String machine = nameOfWorker(one);
      String worker = one.path("worker").asString("");
      Optional<Lender> lender = role == Role.SILENT ? Optional.empty() : lender(worker);
      String where = machine + lender.map(RunFollower::ifForeign).orElse("");
      if (attempt == 0 && role == Role.OWNER) {
        status.say(run + " on " + where + "; " + run.sent + RunAttachment.describe(run));
      } else if (attempt == 0 && role == Role.READER && watch.isRunning()) {
        String attached = RunAttachment.describe(run);
        status.say(attached.isEmpty() ? "" : run + attached);
      } else if (attempt > 0 && output != null) {
        if (remote != null) {
          remote.restart();
        }
        output.endLine();
        JsonNode before = job.path("attempts").path(attempt - 1);
        String why = before.path("detail").asString("");
        String ended = ". On %s it had ended: %s".formatted(nameOfWorker(before), why);
        status.say(run + " starts again on " + where + (why.isEmpty() ? "" : ended));
      }
      if (role == Role.OWNER && !run.arguments().has(RunOption.FRESH)) {
        new KnownWorkspaces(terminal, run.project).missingAt(worker, machine).forEach(status::say);
      }
      attempt = number;
    }
    if (attempt > 0 && output == null && role != Role.SILENT) {
      output = new RunOutput(remote == null ? terminal : remote.streams(), peer, run.id, status);
      if (remote != null) {
        remote.start(output::isOver);
      }
      output.follow();
      if (run.hasInput) {
        output.passInput(() -> remote == null || !remote.hasTyped());
      }
    }
  }

  /** Tells a user at a terminal why the output has stopped, once for each interruption. */
  private void showAbsence() throws IOException {
    if (output == null
        || !terminal.isInteractive()
        || System.nanoTime() - contactCheckedAt < CONTACT_NANOS) {
      return;
    }
    contactCheckedAt = System.nanoTime();
    String now = watch.absence();
    if (!now.equals(absence) && !now.isEmpty()) {
      output.endLine();
      status.clear();
      terminal.say(run + " " + now);
    }
    absence = now;
  }

  private static String nameOfWorker(JsonNode attempt) {
    return attempt.path("workerName").asString(attempt.path("worker").asString(""));
  }

  private Optional<Lender> lender(String peerId) throws IOException {
    return Lender.all(peer).stream().filter(it -> it.peerId().equals(peerId)).findAny();
  }

  /** Such as " (Linux on amd64)", if the machine differs from this one in that. */
  private static String ifForeign(Lender machine) {
    return machine.platform().runsOn(Platform.CURRENT) ? "" : " (" + machine.platform() + ")";
  }

  /** Ends this command, and not the run. */
  private int giveUp() throws IOException {
    if (output != null) {
      endOutput(output, LAST_OUTPUT_MILLIS);
    }
    status.say(
        run
            + (watch.isFinal() ? " is over, but not all its files are here: " : " may go on: ")
            + (watch.problem() + "\nFor the files: grapevine fetch " + run.number));
    return RunRecord.FAILED;
  }

  private int end() throws IOException {
    if (output != null) {
      boolean hasResult = watch.job().hasNonNull("result");
      endOutput(output, hasResult ? Integer.MAX_VALUE : LAST_OUTPUT_MILLIS);
    }
    status.say(run.report);
    if (output != null && output.isUnread()) {
      return output.isIncomplete() ? RunRecord.FAILED : UNREAD;
    }
    return output != null && output.isIncomplete() && run.exitCode == 0
        ? RunRecord.FAILED
        : run.exitCode;
  }

  private void endOutput(RunOutput shown, long millis) throws IOException {
    shown.await(millis);
    if (remote != null) {
      remote.close();
    }
    shown.endLine();
  }

  static void pause(long millis) throws InterruptedIOException {
    try {
      Thread.sleep(millis);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("The command was interrupted.");
    }
  }
}
