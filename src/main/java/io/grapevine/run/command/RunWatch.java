package io.grapevine.run.command;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.commands.Command;
import java.io.Closeable;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Takes a run to its end, one look at a time: starts it when its turn has come, cancels it, brings
 * its files back, and records how it ended. Any process may do the next look.
 */
final class RunWatch {
  /** Machines answer within this time, so a shorter wait needs no explanation. */
  private static final long QUIET_NANOS = 1_000_000_000;

  /** A refusal that has stood for this long is no leftover from before a change. */
  private static final long HOPELESS_NANOS = 1_500_000_000;

  private static final Set<String> OUTCOMES =
      Set.of("SUCCEEDED", "REFUSED", "FAILED", "CANCELLED", "EXPIRED");

  private final Terminal terminal;
  private final PeerClient peer;
  private final RunRecord run;
  private final StatusLine status;

  private JsonNode job = Json.read(new byte[0]);
  private String state = "";
  private boolean isWaiting;
  private long busyAt = System.nanoTime();
  private long hopefulAt = System.nanoTime();
  private @Nullable SweepResults sweep;
  private @Nullable RunWatch earlier;

  RunWatch(Terminal terminal, PeerClient peer, RunRecord run, StatusLine status) {
    this.terminal = terminal;
    this.peer = peer;
    this.run = run;
    this.status = status;
  }

  /** The job or batch at the last look; missing before there is one. */
  JsonNode job() {
    return job;
  }

  /** What the run did at the last look, to follow "run 7"; empty if there is nothing to say. */
  String state() {
    return state;
  }

  /** Whether {@link #state} says why it waits. */
  boolean isWaiting() {
    return isWaiting;
  }

  /**
   * Does what is due, unless another process is at it.
   *
   * @throws PeerException if the peer cannot answer now; a later look may succeed
   */
  void look() throws IOException {
    try (Closeable lock = run.tryLock()) {
      job = Json.read(new byte[0]);
      try {
        if (lock != null && !run.isOver() && run.id.isEmpty()) {
          startIfDue();
        } else if (!run.id.isEmpty()) {
          job = peer.call("GET", run.path());
          describe();
          if (lock != null && !run.isOver()) {
            act();
          }
        }
      } catch (IOException failed) {
        if (lock == null || (failed instanceof PeerException lost && mayPass(lost))) {
          throw failed;
        } else if (!run.isOver()) {
          String next =
              (isFinal() ? "For the files: grapevine fetch " : "To try again: grapevine retry ")
                  + run.number;
          run.finish(
              RunRecord.FAILED, run + " failed: " + CommandException.explain(failed) + "\n" + next);
        }
      }
    }
  }

  /** A run that was handed over to a machine is unknown while that one cannot be reached. */
  private boolean mayPass(PeerException lost) throws UsageException {
    return lost.isTemporary()
        || (lost.status() == 404 && job.isMissingNode() && run.arguments().has(RunOption.HOME));
  }

  private void startIfDue() throws IOException {
    Optional<String> after = run.arguments().value(RunOption.AFTER);
    if (run.isCancelRequested()) {
      run.finish(RunRecord.CANCELLED, run + " is cancelled");
    } else if (after.isEmpty() || run.variables.isEmpty()) {
      throw new CommandException("The run was never submitted. Start it again.");
    } else {
      if (earlier == null) {
        earlier = new RunWatch(terminal, peer, new Runs(terminal).find(after.get()), status);
      }
      earlier.look();
      isWaiting = !earlier.run.isOver();
      state = isWaiting ? "waits for " + earlier.run : "";
      if (earlier.run.exitCode == 0) {
        new RunStarter(terminal, peer, status).start(run, run.variables);
        busyAt = System.nanoTime();
      } else if (earlier.run.isOver()) {
        run.finish(
            RunRecord.FAILED, run + " did not start, since " + earlier.run + " did not succeed");
      }
    }
  }

  private boolean isFinal() {
    return OUTCOMES.contains(job.path("status").asString(""))
        && !job.path("outcomeOnly").asBoolean(false);
  }

  private void describe() {
    isWaiting = false;
    if (run.items.isSweep()) {
      state = sweep == null ? "" : "has " + sweep.progress(job);
    } else {
      boolean runs = job.path("status").asString("").equals("RUNNING");
      state = runs ? "runs on " + job.path("workerName").asString("another machine") : "";
    }
  }

  private void act() throws IOException {
    if (run.isCancelRequested() && !isFinal()) {
      cancel();
    }
    if (run.items.isSweep()) {
      if (sweep == null || !sweep.isOf(run.id)) {
        sweep = new SweepResults(peer, run);
      }
      sweep.collect(job, isFinal());
      describe();
    }
    if (isFinal()) {
      finish();
    } else if (hasNoMachine()) {
      if (System.nanoTime() - busyAt > QUIET_NANOS) {
        explainWait();
      }
    } else {
      busyAt = System.nanoTime();
      hopefulAt = busyAt;
    }
  }

  /** What the run does now, to follow "run 7". Changes nothing. */
  String peek() throws IOException {
    if (run.id.isEmpty()) {
      return run.arguments().value(RunOption.AFTER).map("waits for run "::concat).orElse("starts");
    }
    job = peer.call("GET", run.path());
    sweep = run.items.isSweep() ? new SweepResults(peer, run) : null;
    describe();
    if (hasNoMachine()) {
      explain();
    }
    return isFinal() ? "is over; its files are on the way" : state.isEmpty() ? "starts" : state;
  }

  private boolean hasNoMachine() {
    return job.path("waitsFor").isString() && job.path("running").asInt(0) == 0;
  }

  private JsonNode explain() throws IOException {
    JsonNode obstacles = job.path("none");
    try {
      obstacles = peer.call("GET", "/api/v1/jobs/" + run.id + "/obstacles");
    } catch (PeerException older) {
      // A peer of an earlier version says it in the job only.
    }
    String text = obstacles.path("text").asString(job.path("waitsFor").asString());
    isWaiting = !text.isEmpty();
    state = isWaiting ? "waits: " + text : "";
    return obstacles;
  }

  private void explainWait() throws IOException {
    JsonNode obstacles = explain();
    String remedy = obstacles.path("remedy").asString("");
    // A run that has begun keeps its place, while the owner of a machine changes things.
    boolean hasBegun = !job.path("attempts").isEmpty() || job.path("shares").asInt(0) > 0;
    if (remedy.isEmpty() || hasBegun) {
      hopefulAt = System.nanoTime();
    } else if (System.nanoTime() - hopefulAt > HOPELESS_NANOS) {
      cancel();
      String home =
          run.arguments()
              .value(RunOption.HOME)
              .map("\nA machine must lend both to this one and to "::concat)
              .orElse("");
      run.finish(
          obstacles.path("lacksProgram").asBoolean() ? RunRecord.NOT_FOUND : RunRecord.FAILED,
          run + " cannot start: " + obstacles.path("text").asString() + "\n" + remedy + home);
    } else {
      isWaiting = false;
    }
  }

  private void cancel() throws IOException {
    try {
      peer.call("POST", run.path() + "/cancel");
    } catch (PeerException refused) {
      if (refused.status() != 409) {
        throw refused;
      }
    }
    job = peer.call("GET", run.path());
  }

  private void finish() throws IOException {
    String outcome = job.path("status").asString();
    int code =
        switch (outcome) {
          case "CANCELLED" -> RunRecord.CANCELLED;
          case "EXPIRED" -> RunRecord.TIMED_OUT;
          default -> RunRecord.FAILED;
        };
    if (sweep != null) {
      String end =
          code == RunRecord.CANCELLED
              ? " is cancelled: "
              : code == RunRecord.TIMED_OUT ? " is out of time: " : ": ";
      int failed = code == RunRecord.FAILED ? Command.FAILED : code;
      run.finish(sweep.unfinished().isEmpty() ? 0 : failed, run + end + sweep.report());
    } else if (job.hasNonNull("result")) {
      JsonNode result = job.path("result").path("json");
      String report = new JobResult(terminal, peer, run, job, result).bringBack(status);
      run.finish(JobResult.exitCode(result), report);
    } else if (code == RunRecord.FAILED) {
      run.finish(code, run + " failed: " + job.path("failure").path("detail").asString(outcome));
    } else {
      run.finish(code, run + (code == RunRecord.CANCELLED ? " is cancelled" : " is out of time"));
    }
  }
}
