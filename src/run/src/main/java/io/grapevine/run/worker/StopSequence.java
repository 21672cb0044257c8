package io.grapevine.run.worker;

import io.grapevine.job.StopSignal;
import io.grapevine.run.system.Signal;
import io.grapevine.work.JobContext;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Passes the signals of a job on to its command, each one once. A command that outlasts SIGTERM by
 * the grace period has to be killed. For one thread.
 */
final class StopSequence {
  private final Duration grace;
  private @Nullable StopSignal passed;
  private long passedNanos;
  private boolean isTimedOut;

  StopSequence(Duration grace) {
    this.grace = grace;
  }

  /** Sends a signal that is new, and returns whether the command has to be killed now. */
  boolean advance(JobContext job, Consumer<Signal> command) {
    StopSignal asked = job.signal().orElse(null);
    if (asked != null && asked != passed) {
      passed = asked;
      passedNanos = System.nanoTime();
      isTimedOut = job.timeLeft().isZero();
      switch (asked) {
        case INTERRUPT -> command.accept(Signal.INT);
        case QUIT -> command.accept(Signal.QUIT);
        case TERMINATE -> command.accept(Signal.TERM);
        case KILL -> {}
      }
    }
    return passed == StopSignal.KILL
        || (passed == StopSignal.TERMINATE && System.nanoTime() - passedNanos > grace.toNanos());
  }

  /** Whether the command had to end, so that even an exit code of 0 is no success. */
  boolean isForced() {
    return passed != null && passed.covers(StopSignal.TERMINATE);
  }

  /** Whether the command was ended because the time of its job was over. */
  boolean isTimedOut() {
    return isTimedOut;
  }
}
