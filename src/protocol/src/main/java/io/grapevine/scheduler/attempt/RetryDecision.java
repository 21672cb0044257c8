package io.grapevine.scheduler.attempt;

import static io.grapevine.limits.Comparables.max;

import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.Failure;
import io.grapevine.job.Outcome;
import java.time.Duration;
import java.time.Instant;

/** What follows when a job has lost its last worker without a result. It is a pure value. */
sealed interface RetryDecision {
  /** The job has no further attempt. */
  record End(Outcome outcome) implements RetryDecision {}

  /** The job returns to the store for its backoff, which may last hours. */
  record Defer(Instant until) implements RetryDecision {}

  /**
   * The job waits for a worker that its {@link NextAttempt} allows.
   *
   * @param isLastChance whether it needs a worker that is not known yet
   */
  record Wait(boolean isLastChance) implements RetryDecision {}

  /**
   * Decides from the attempts so far.
   *
   * @param deferredStarts the number of starts when the job was last deferred, so that one failed
   *     start does not cause two backoffs
   */
  static RetryDecision of(
      AttemptBudget attempts,
      NextAttempt next,
      OutcomeFactory outcomes,
      int deferredStarts,
      Instant now,
      Instant deadline) {
    Instant retryAt = next.backoff.end(now).orElse(now);
    BackoffPolicy policy = attempts.job().options().backoff();
    // The deadline may have passed during a search, or before a result proved invalid.
    if (!now.isBefore(deadline)) {
      return new End(outcomes.expired(attempts.last()));
    } else if (attempts.isUsedUp()) {
      return new End(outcomes.usedUp());
    } else if (next.awaitsOtherSchema()) {
      return new Wait(true);
    } else if (policy != null && attempts.starts() > deferredStarts) {
      Duration asked =
          attempts.last().map(last -> last.failure).map(Failure::retryAfter).orElse(Duration.ZERO);
      Instant until = now.plus(max(policy.after(attempts.starts(), next.spec().id()), asked));
      return until.isBefore(deadline) ? new Defer(until) : tooLate(outcomes, until, now, deadline);
    } else if (retryAt.isBefore(deadline)) {
      return new Wait(false);
    }
    return next.backoff.isBackingOff(now)
        ? tooLate(outcomes, retryAt, now, deadline)
        : new Wait(true);
  }

  static End tooLate(OutcomeFactory outcomes, Instant retryAt, Instant now, Instant deadline) {
    return new End(
        retryAt.equals(RetryBackoff.NEVER)
            ? outcomes.noWorkerLeft()
            : outcomes.retryTooLate(
                Duration.between(now, retryAt), Duration.between(now, deadline)));
  }
}
