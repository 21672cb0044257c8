package io.grapevine.scheduler;

import static io.grapevine.limits.Comparables.min;

import io.grapevine.limits.Backoff;
import java.time.Instant;

/** An attempt that is not over, with its timers. */
sealed interface AttemptState {
  Attempt attempt();

  /** When the requester acts on this attempt without an event. */
  default Instant timer() {
    return switch (this) {
      case Dialing dialing -> dialing.giveUpAt();
      case Running run -> min(run.hedgeAt(), min(run.timesOutAt(), run.leaseEndsAt()));
      case Reconnecting lost -> min(lost.stepAt(), lost.giveUpAt());
    };
  }

  /**
   * The requester dials the worker and presents the award.
   *
   * @param early whether the payload is sent before the worker confirms, so that the worker may
   *     begin before the requester knows it
   */
  record Dialing(Attempt attempt, Instant giveUpAt, boolean early) implements AttemptState {}

  /**
   * The worker has the job.
   *
   * @param leaseEndsAt when the worker has been silent for too long
   * @param progress limits how often its progress is recorded
   * @param timesOutAt end of the time for one attempt; the far future if there is no limit
   * @param hedgeAt when the attempt has taken unusually long and a second worker is tried as well;
   *     the far future if the job is not hedged or a second worker was tried
   * @param reconnects how often the connection was restored
   */
  record Running(
      Attempt attempt,
      Instant leaseEndsAt,
      ProgressThrottle progress,
      Instant timesOutAt,
      Instant hedgeAt,
      int reconnects)
      implements AttemptState {
    Running renewed(Instant nextLeaseEnd, ProgressThrottle nextProgress) {
      return new Running(attempt, nextLeaseEnd, nextProgress, timesOutAt, hedgeAt, reconnects);
    }

    Running hedged() {
      return new Running(attempt, leaseEndsAt, progress, timesOutAt, Instant.MAX, reconnects);
    }
  }

  /**
   * The worker may have the job, and the requester dials it again.
   *
   * @param giveUpAt when the worker has been out of reach for too long
   * @param isDialed whether the requester waits for an answer to a dial until {@code stepAt};
   *     otherwise it dials then
   * @param backoff delay after the next dial that fails
   * @param timesOutAt as for {@link Running}; counts only after the worker was reached
   * @param reconnects how often the connection was restored before
   * @param loss how the connection was lost, for people
   */
  record Reconnecting(
      Attempt attempt,
      Instant giveUpAt,
      boolean isDialed,
      Instant stepAt,
      Backoff backoff,
      Instant timesOutAt,
      int reconnects,
      String loss)
      implements AttemptState {
    Reconnecting dialed(Instant answerBy) {
      return new Reconnecting(
          attempt, giveUpAt, true, answerBy, backoff, timesOutAt, reconnects, loss);
    }

    /** The requester has lost its patience, and dials on until another worker has the job. */
    Reconnecting overdue() {
      return new Reconnecting(
          attempt, Instant.MAX, isDialed, stepAt, backoff, timesOutAt, reconnects, loss);
    }

    boolean isOverdue() {
      return giveUpAt.equals(Instant.MAX);
    }

    Reconnecting waiting(Instant dialAt) {
      return new Reconnecting(
          attempt, giveUpAt, false, dialAt, backoff.next(), timesOutAt, reconnects, loss);
    }
  }
}
