package io.grapevine.scheduler;

import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Outcome;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The attempts of a live job, whose output streams to a client. It fails over like an ordinary job
 * until the first output has left. From then on it ends with its attempt, because the client must
 * not see any byte twice.
 */
final class LiveAttempts extends JobAttempts {

  private boolean hasOutput;

  LiveAttempts(
      JobSpec spec,
      Instant dueAt,
      SchedulerConfig config,
      Dispatcher dispatcher,
      Effects effects,
      Runnable finished) {
    super(spec, dueAt, config, dispatcher, effects, finished);
  }

  /** The client is about to see output of this attempt, so no other worker gets the job. */
  @Override
  void outputReceived(Attempt attempt) {
    hasOutput = true;
    if (!attempt.isOpen()) {
      // The attempt ended a moment ago, and another worker may have the job already.
      endOthers(attempt, "had output");
      end(outcomes.outputBroken(attempt), null);
    }
  }

  /** The check is repeated, so that the client does not wait for a worker that has since left. */
  @Override
  Instant nextLastChance() {
    return now().plus(LAST_CHANCE);
  }

  @Override
  boolean isLimit(Failure failure) {
    return !hasOutput && super.isLimit(failure);
  }

  @Override
  boolean isRetried(Failure failure) {
    return !hasOutput && super.isRetried(failure);
  }

  @Override
  void continueAfter(Attempt attempt, boolean mayHaveStarted) {
    if (hasOutput) {
      end(outcomes.outputBroken(attempt), null);
    } else {
      super.continueAfter(attempt, mayHaveStarted);
    }
  }

  /** A result that was streamed is not kept, since the client has it already. */
  @Override
  void end(Outcome outcome, @Nullable Content result) {
    super.end(outcome, hasOutput ? null : result);
  }
}
