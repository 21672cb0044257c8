package io.grapevine.scheduler;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.JobId;
import io.grapevine.job.Quarantine;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.WellFormedText;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.Backoff;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * How well one worker does one work type. The {@link QuarantinePolicy} decides what follows.
 *
 * <p>Error codes cannot tell a broken worker from bad input, because a worker without a decoder
 * takes every file for damaged. So this is outlier detection: failures in a row count against a
 * worker only if another one would hardly have had so many. For example, three are enough beside a
 * worker that never fails, whereas it takes fourteen if that one fails every other job, too. A
 * worker is compared only with a better one, so the best is never in quarantine, and a backlog that
 * fails everywhere still ends.
 *
 * <p>A worker in quarantine gets one <em>trial</em> job after each interval, like a half-open
 * circuit breaker. The interval begins at a second, and doubles with each failed trial. Any success
 * ends the quarantine. A restart does not, because a worker that crashes on every job restarts all
 * the time.
 */
final class Reliability {
  private static final int MIN_FAILURES = 3;

  /**
   * A worker that is lost or times out has wasted much time, so that counts as so many failures.
   */
  private static final int SILENCE_WEIGHT = 10;

  /** Failures in a row are no accident if their probability at another worker is below this. */
  private static final double SIGNIFICANCE = 1e-4;

  /** The weight of the latest attempt in the failure rate. */
  private static final double SMOOTHING = 1.0 / 16;

  private static final Backoff FIRST_INTERVAL =
      new Backoff(Duration.ofSeconds(1), Duration.ofMinutes(5));

  private static final int MAX_ERROR_LENGTH = 300;

  /** One crash loses all attempts of a worker, so the losses within this time count as one. */
  private static final Duration ONE_CRASH = Duration.ofSeconds(10);

  private boolean hasSucceeded;
  private long failuresInRow;

  /** The same failures, each with its weight. */
  private long weightInRow;

  private Instant lostAt = Instant.MIN;
  private double failureRate;
  private Backoff interval = FIRST_INTERVAL;
  private Instant nextTrialAt = Instant.MIN;
  private boolean isOnTrial;
  private @Nullable JobId lastJob;
  private String lastError = "";

  boolean hasSucceeded() {
    return hasSucceeded;
  }

  void succeeded() {
    hasSucceeded = true;
    failuresInRow = 0;
    weightInRow = 0;
    lostAt = Instant.MIN;
    failureRate -= SMOOTHING * failureRate;
    interval = FIRST_INTERVAL;
    isOnTrial = false;
  }

  /** Counts an attempt that has ended by a fault of its handler or its worker. */
  void failed(JobId job, AttemptEnd end, String error, Instant now) {
    if (isOnTrial) {
      interval = interval.next();
    }
    if (isOnTrial || !isSuspect()) {
      nextTrialAt = now.plus(interval.delay());
    }
    isOnTrial = false;
    boolean isLoss = end != AttemptEnd.WORK_FAILED;
    if (isLoss && now.isBefore(lostAt.plus(ONE_CRASH))) {
      return;
    }
    lostAt = isLoss ? now : lostAt;
    failuresInRow++;
    weightInRow += isLoss ? SILENCE_WEIGHT : 1;
    failureRate += SMOOTHING * (1 - failureRate);
    lastJob = job;
    lastError = WellFormedText.shortened(error, MAX_ERROR_LENGTH);
  }

  /** Whether it has failed enough to be compared with other workers. */
  boolean isSuspect() {
    return weightInRow >= MIN_FAILURES;
  }

  /** Whether it has failed often enough to tell an operator, which one crash is not. */
  boolean keepsFailing() {
    return failuresInRow >= MIN_FAILURES;
  }

  /** The moving average of the share of attempts that fail, from 0 to 1. */
  double failureRate() {
    return failureRate;
  }

  /** Whether this worker belongs in quarantine beside one with that failure rate. */
  boolean isOutlierBeside(double otherRate) {
    return isSuspect()
        && otherRate < failureRate
        && Math.pow(otherRate, (double) weightInRow) < SIGNIFICANCE;
  }

  Instant nextTrialAt() {
    return nextTrialAt;
  }

  void beginTrial(Instant now) {
    isOnTrial = true;
    nextTrialAt = now.plus(interval.delay());
  }

  /** Takes back a trial for which the store had no job. */
  void allowTrial() {
    isOnTrial = false;
    nextTrialAt = Instant.MIN;
  }

  /** Describes a worker that {@link #keepsFailing}. */
  Quarantine describe(PeerId worker, WorkType type) {
    return new Quarantine(worker, type, Objects.requireNonNull(lastJob), lastError);
  }
}
