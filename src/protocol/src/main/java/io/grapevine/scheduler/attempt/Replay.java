package io.grapevine.scheduler.attempt;

import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.JobEvent;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.attempt.Attempt.Phase;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Rebuilds the attempts and the backoffs of a job from its history. */
final class Replay {
  /** The last requester in the history. */
  PeerId requester;

  /** The number of starts when the job was last deferred. */
  int deferredStarts;

  int resumptions;
  Optional<Attempt> endedLast = Optional.empty();

  private final AttemptBudget attempts;
  private final RetryBackoff backoff;

  Replay(
      List<JobEvent> history,
      PeerId self,
      AttemptBudget attempts,
      RetryBackoff backoff,
      Instant now,
      Instant deadline) {
    this.attempts = attempts;
    this.backoff = backoff;
    JobEvent.Submitted submission = JobEvent.submission(history);
    requester = submission.requester();
    for (JobEvent event : history) {
      switch (event) {
        case JobEvent.Resumed resumed -> {
          requester = resumed.requester();
          resumptions++;
        }
        case JobEvent.Claimed claim -> requester = claim.requester();
        case JobEvent.Deferred _ -> {
          deferredStarts = attempts.starts();
          // The store has already ended this backoff, possibly early at a client's request.
          backoff.endBackoffs();
        }
        case JobEvent.Awarded award -> {
          Attempt attempt = new Attempt(submission.spec(), award, requester, self);
          attempt.phase = Phase.LOST;
          attempts.all().add(attempt);
        }
        case JobEvent.AttemptStarted start -> attempts.get(start.attempt()).startedAt = start.at();
        case JobEvent.ContactChanged change -> attempts.get(change.attempt()).restore(change);
        // No outcome was stored, so the worker still has the result, which can be fetched again.
        case JobEvent.AttemptEnded ended when ended.end().hasResult() ->
            attempts.get(ended.attempt()).phase = Phase.LOST;
        // A clock that was set back does not lengthen a backoff.
        case JobEvent.AttemptEnded ended -> restore(ended, min(ended.at(), now), deadline);
        default -> {}
      }
    }
  }

  private void restore(JobEvent.AttemptEnded ended, Instant at, Instant deadline) {
    Attempt attempt = attempts.get(ended.attempt());
    attempt.ended(ended.end(), ended.detail(), at);
    attempt.failure = ended.verdict();
    if (attempt.failure != null) {
      backoff.failed(attempt, attempt.failure, at, Duration.between(at, deadline));
    } else if (attempt.startedAt == null) {
      backoff.declined(attempt.worker, at, Duration.between(at, deadline));
    }
    endedLast = Optional.of(attempt);
  }
}
