package io.grapevine.run.command;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.commands.Command;
import io.grapevine.cli.commands.MemberCommands;
import io.grapevine.job.StopSignal;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * Takes a run to its end, one look at a time: starts it when its turn has come, cancels it, brings
 * its files back, and closes its record. Any process may do the next look.
 *
 * <p>Only the peer's answer ends a run. An error on this machine is a {@link #problem}: the record
 * stays open, and a later look tries again, after a pause that doubles from a second to a minute.
 */
final class RunWatch {
  /** Machines answer within this time, so a shorter wait needs no explanation. */
  private static final long QUIET_NANOS = 1_000_000_000;

  /** A refusal that has stood for this long is no leftover from before a change. */
  private static final long HOPELESS_NANOS = 1_500_000_000;

  private static final long RETRY_SECONDS_MAX = 60;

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
  private @Nullable RunAttachment attachment;
  private String problem = "";
  private int failures;
  private long retryAt = System.nanoTime();
  private boolean wasFinal;

  /** The signal that the peer has accepted from this watch. */
  private @Nullable StopSignal signalled;

  /** The peer's reasons, once this watch has cancelled a job that no machine would ever take. */
  private @Nullable JsonNode hopeless;

  RunWatch(Terminal terminal, PeerClient peer, RunRecord run, StatusLine status) {
    this.terminal = terminal;
    this.peer = peer;
    this.run = run;
    this.status = status;
  }

  /** Lets the next looks forward the run's ports and bring its live files, until that is closed. */
  RunAttachment attach() {
    if (attachment == null) {
      attachment = new RunAttachment(terminal, peer, run, status);
    }
    return attachment;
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

  /** The error on this machine that the last try met; empty if there was none. */
  String problem() {
    return problem;
  }

  /** The number of tries in a row that failed while the peer did not report the job as running. */
  int failures() {
    return isRunning() ? 0 : failures;
  }

  /** Whether the peer reported at the last look that the job has not ended. */
  boolean isRunning() {
    return !job.isMissingNode() && !isFinal();
  }

  /**
   * Does what is due, unless another process is at it.
   *
   * @throws PeerException if the peer cannot answer now; a later look may succeed
   */
  void look() throws PeerException {
    job = Json.read(new byte[0]);
    try (Closeable lock = run.tryLock()) {
      try {
        advance(lock != null);
      } catch (IOException failed) {
        if (failed instanceof PeerException lost && lost.isTemporary()) {
          throw lost;
        }
        fail(CommandException.explain(failed));
      } catch (JacksonException | IllegalArgumentException | UncheckedIOException malformed) {
        fail(String.valueOf(malformed.getMessage()));
      }
      if (lock != null && !run.isClosed() && !problem.isEmpty()) {
        run.noteProblem(problem);
      }
    } catch (PeerException lost) {
      throw lost;
    } catch (IOException unreadable) {
      fail(CommandException.explain(unreadable));
      askWithoutLock();
    }
  }

  /** The lock cannot be taken on a disk that is full or read-only, but the peer can be asked. */
  private void askWithoutLock() {
    try {
      advance(false);
    } catch (IOException failed) {
      // The first error is the one to report.
    }
  }

  private void fail(String why) {
    problem = why;
    if (isDue()) {
      long seconds = Math.min(RETRY_SECONDS_MAX, 1L << Math.min(failures++, 30));
      retryAt = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    }
  }

  private boolean isDue() {
    return System.nanoTime() - retryAt >= 0;
  }

  private void advance(boolean hasLock) throws IOException {
    if (hasLock && !run.isClosed() && run.id.isEmpty() && isDue()) {
      if (run.isSubmitted()) {
        new RunStarter(terminal, peer, status).resume(run);
      } else {
        startIfDue();
      }
      problem = "";
      busyAt = System.nanoTime();
    }
    if (run.id.isEmpty() || !ask(hasLock)) {
      return;
    }
    if (attachment != null) {
      attachment.update(job);
    }
    // This needs no lock, so a process that is busy with files cannot delay it.
    StopSignal signal = run.signal().orElse(null);
    if (signal != null && signal != signalled && !isFinal()) {
      cancel(signal);
    }
    describe();
    if (isFinal() && !wasFinal) {
      problem = "";
      failures = 0;
      retryAt = System.nanoTime();
    }
    wasFinal = isFinal();
    if (hasLock && !run.isClosed() && isDue()) {
      act();
      problem = "";
      failures = 0;
      run.noteProblem("");
    }
  }

  /** Reads the job. Returns false if the peer has none with this id. */
  private boolean ask(boolean hasLock) throws IOException {
    try {
      job = peer.call("GET", run.path());
      return true;
    } catch (PeerException refused) {
      if (refused.status() != 404) {
        throw refused;
      }
      if (hasLock && !run.isClosed()) {
        run.hasBegun = true; // Nobody can tell, and a name must not run twice.
        run.close(RunRecord.FAILED, run + " is no longer known to your peer");
      }
      return false;
    }
  }

  /** No request is stored yet, so an error here means that the run did not start. */
  private void startIfDue() throws IOException {
    Optional<String> after = run.arguments().value(RunOption.AFTER);
    try {
      if (run.isCancelRequested()) {
        run.close(RunRecord.CANCELLED, run + " is cancelled");
      } else if (after.isEmpty() || run.variables.isEmpty()) {
        throw new CommandException("Its command ended before it was submitted.");
      } else {
        startAfter(after.get());
      }
    } catch (IOException failed) {
      if (run.isSubmitted() || (failed instanceof PeerException lost && lost.isTemporary())) {
        throw failed;
      }
      run.abandon(
          CommandException.explain(failed) + "\nTo try again: grapevine retry " + run.number);
    }
  }

  private void startAfter(String number) throws IOException {
    if (earlier == null || !earlier.problem.isEmpty()) {
      // It throws if the record has become damaged, and would never be closed.
      RunRecord found = new Runs(terminal).find(number);
      earlier = earlier == null ? new RunWatch(terminal, peer, found, status) : earlier;
    }
    try {
      earlier.look();
    } catch (PeerException lost) {
      throw new PeerException(
          lost.isTemporary() ? lost.status() : 503, CommandException.explain(lost));
    }
    isWaiting = !earlier.run.isClosed();
    String why = earlier.problem.isEmpty() ? "" : ": " + earlier.problem;
    state = isWaiting ? "waits for " + earlier.run + why : "";
    if (earlier.run.exitCode == 0 && !earlier.run.isInterrupted()) {
      new RunStarter(terminal, peer, status).start(run, run.variables);
    } else if (earlier.run.isClosed()) {
      run.close(
          RunRecord.FAILED, run + " did not start, since " + earlier.run + " did not succeed");
    }
  }

  /** Whether the peer reported at the last look that the job has ended. */
  boolean isFinal() {
    return isFinal(job);
  }

  static boolean isFinal(JsonNode job) {
    return OUTCOMES.contains(job.path("status").asString(""))
        && !job.path("outcomeOnly").asBoolean(false);
  }

  /** Whether a machine has been given the job, or a share of the batch. */
  static boolean hasBegun(JsonNode job) {
    return !job.path("attempts").isEmpty() || job.path("shares").asInt(0) > 0;
  }

  private void describe() {
    isWaiting = false;
    if (run.items.isSweep()) {
      state = "has " + SweepTable.progress(run, job);
    } else {
      boolean runs = job.path("status").asString("").equals("RUNNING");
      state = runs ? "runs on " + job.path("workerName").asString("another machine") : "";
    }
  }

  /**
   * Says that the machine of a running command is away, to follow "run 7"; else empty. The job
   * itself does not show this, since it stays with that machine until another one has room.
   */
  String absence() throws IOException {
    if (run.items.isSweep() || !job.path("status").asString("").equals("RUNNING")) {
      return "";
    }
    try {
      return absence(job, MemberCommands.members(peer));
    } catch (PeerException unanswered) {
      return ""; // The next look reports it if it matters.
    }
  }

  static String absence(JsonNode job, List<JsonNode> members) {
    JsonNode worker = member(job.path("worker"), members);
    if (!job.hasNonNull("worker")
        || worker.path("self").asBoolean(false)
        || worker.path("connected").asBoolean(false)) {
      return "";
    }
    String name = job.path("workerName").asString("another machine");
    return worker.isMissingNode()
        ? "waits, since %s has left the network".formatted(name)
        : "is on %s, which is not connected now".formatted(name);
  }

  private static JsonNode member(JsonNode id, List<JsonNode> members) {
    return members.stream()
        .filter(member -> member.path("peerId").equals(id))
        .findAny()
        .orElse(MissingNode.getInstance());
  }

  private void act() throws IOException {
    if (run.items.isSweep()) {
      if (sweep == null || !sweep.isOf(run.id)) {
        sweep = new SweepResults(terminal, peer, run);
      }
      sweep.collect(job, isFinal());
    }
    if (isFinal()) {
      finish();
    } else if (hasNoMachine()) {
      if (System.nanoTime() - busyAt > QUIET_NANOS) {
        explainWait();
      }
      if (isFinal()) {
        act(); // No other process knows why the job was cancelled.
      }
    } else {
      busyAt = System.nanoTime();
      hopefulAt = busyAt;
    }
  }

  /** What the run does now, to follow "run 7". Changes nothing. */
  String peek() throws IOException {
    if (run.submission != null) {
      return "waits until your peer confirms it";
    } else if (run.id.isEmpty()) {
      return run.arguments().value(RunOption.AFTER).map("waits for run "::concat).orElse("starts");
    }
    job = peer.call("GET", run.path());
    describe();
    if (hasNoMachine()) {
      explain();
    }
    String absence = absence();
    state = absence.isEmpty() ? state : absence;
    String now = isFinal() ? "is over" : state.isEmpty() ? "starts" : state;
    if (run.problem.isEmpty()) {
      return isFinal() ? now + "; its files are on the way" : now;
    }
    return "%s; for its files: grapevine fetch %d; %s".formatted(now, run.number, run.problem);
  }

  private boolean hasNoMachine() {
    return job.path("waitsFor").isString() && job.path("running").asInt(0) == 0;
  }

  private JsonNode explain() throws IOException {
    JsonNode obstacles = job.path("none");
    try {
      obstacles = peer.call("GET", "/api/v1/jobs/" + run.id + "/obstacles");
    } catch (PeerException unanswered) {
      // The job itself says why it waits, in less detail.
    }
    String text = obstacles.path("text").asString(job.path("waitsFor").asString());
    if (!run.machines.isEmpty()) {
      text = new EveryMachine(run).describe(obstacles);
    }
    isWaiting = !text.isEmpty();
    state = isWaiting ? "waits: " + text : "";
    return obstacles;
  }

  private void explainWait() throws IOException {
    JsonNode obstacles = explain();
    if (!run.machines.isEmpty()) {
      hopefulAt = isWaiting ? System.nanoTime() : hopefulAt;
      Duration waited = Duration.ofNanos(System.nanoTime() - hopefulAt);
      if (new EveryMachine(run).giveUp(job, obstacles, waited)) {
        cancel(StopSignal.TERMINATE);
      }
      return;
    }
    String remedy = obstacles.path("remedy").asString("");
    // A run that has begun keeps its place, while the owner of a machine changes things.
    if (remedy.isEmpty() || hasBegun(job)) {
      hopefulAt = System.nanoTime();
    } else if (System.nanoTime() - hopefulAt > HOPELESS_NANOS) {
      hopeless = obstacles;
      isWaiting = false;
      cancel(StopSignal.TERMINATE);
    } else {
      isWaiting = false;
    }
  }

  private void closeAsHopeless(JsonNode obstacles) throws IOException {
    String text = obstacles.path("text").asString() + "\n" + obstacles.path("remedy").asString();
    boolean lacksProgram = obstacles.path("lacksProgram").asBoolean();
    boolean isUnsuitable =
        lacksProgram
            || obstacles
                .path("machines")
                .valueStream()
                .anyMatch(machine -> machine.path("kind").asString("").equals("OTHER_SYSTEM"));
    String advice = isUnsuitable ? run.restriction : "";
    if (lacksProgram && advice.isEmpty()) {
      advice = Portability.adviceOnName(run.arguments().operands().getFirst(), run.folder);
    }
    run.close(
        lacksProgram ? RunRecord.NOT_FOUND : RunRecord.FAILED,
        run + " cannot start: " + text + (advice.isEmpty() ? "" : "\n" + advice));
  }

  private void cancel(StopSignal signal) throws IOException {
    try {
      peer.call("POST", run.path() + "/cancel?signal=" + signal);
      signalled = signal;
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
          // With --on all, a watch cancels the items of the machines that cannot run them.
          case "CANCELLED" ->
              run.machines.isEmpty() || run.isCancelRequested()
                  ? RunRecord.CANCELLED
                  : RunRecord.FAILED;
          case "EXPIRED" -> RunRecord.TIMED_OUT;
          default -> RunRecord.FAILED;
        };
    run.hasBegun |= hasBegun(job);
    if (hopeless != null && !hasBegun(job)) {
      closeAsHopeless(hopeless);
    } else if (sweep != null) {
      String end =
          code == RunRecord.CANCELLED
              ? " is cancelled: "
              : code == RunRecord.TIMED_OUT ? " is out of time: " : ": ";
      int failed = code == RunRecord.FAILED ? Command.FAILED : code;
      run.close(sweep.isComplete() ? 0 : failed, run + end + sweep.finish());
    } else if (job.hasNonNull("result")) {
      JsonNode result = job.path("result").path("json");
      String report = new SingleRunResult(terminal, peer, run, job, result).bringBack(status);
      int own = SingleRunResult.exitCode(result);
      // The worker notices the end of the time first if this machine sleeps.
      if (code == RunRecord.TIMED_OUT || result.path("timedOut").asBoolean(false)) {
        run.close(RunRecord.TIMED_OUT, run + " is out of time\n" + report);
      } else if (code == RunRecord.CANCELLED) {
        boolean hasDecided =
            own != 0 && run.signal().filter(it -> !it.covers(StopSignal.TERMINATE)).isPresent();
        run.close(hasDecided ? own : code, run + " is cancelled\n" + report);
      } else {
        run.close(own, report);
      }
    } else if (code == RunRecord.FAILED) {
      run.close(code, run + " failed: " + job.path("failure").path("detail").asString(outcome));
    } else {
      run.close(code, run + (code == RunRecord.CANCELLED ? " is cancelled" : " is out of time"));
    }
  }
}
