package io.grapevine.scheduler.market;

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
 * Tracks how reliably one worker runs one work type. The {@link QuarantinePolicy} acts on these
 * statistics.
 *
 * <p>Error codes cannot distinguish a broken worker from bad input: a worker without a decoder
 * reports every file as damaged. This class therefore uses outlier detection: consecutive failures
 * count against a worker only if they would be very unlikely on another worker. For example, three
 * failures are enough if the other worker never fails, whereas fourteen are needed if it fails
 * every second job. A worker is compared only with better ones, so the best worker is never in
 * quarantine, and a backlog that fails everywhere still drains.
 *
 * <p>A worker in quarantine gets one <em>trial</em> job after each interval, like a half-open
 * circuit breaker. The interval begins at a second, and doubles with each failed trial. Any success
 * ends the quarantine. A restart does not, because a worker that crashes on every job restarts all
 * the time.
 */
public final class Reliability {
  private static final int MIN_FAILURES = 3;

  /**
   * The number of failures that a lost or timed-out attempt counts as, because it wastes much more
   * time.
   */
  private static final int SILENCE_WEIGHT = 10;

  /**
   * The significance level: consecutive failures are not attributed to chance if their probability
   * on another worker is below this value.
   */
  private static final double SIGNIFICANCE = 1e-4;

  /** The weight of the latest attempt in the failure rate. */
  private static final double SMOOTHING = 1.0 / 16;

  private static final Backoff FIRST_INTERVAL =
      new Backoff(Duration.ofSeconds(1), Duration.ofMinutes(5));

  private static final int MAX_ERROR_LENGTH = 300;

  /**
   * Losses within this period count as a single failure, because one crash ends all of a worker's
   * attempts at once.
   */
  private static final Duration ONE_CRASH = Duration.ofSeconds(10);

  private boolean hasSucceeded;
  private long failuresInRow;

  /** The weighted count of the consecutive failures. */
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

  public void succeeded() {
    hasSucceeded = true;
    failuresInRow = 0;
    weightInRow = 0;
    lostAt = Instant.MIN;
    failureRate -= SMOOTHING * failureRate;
    interval = FIRST_INTERVAL;
    isOnTrial = false;
  }

  /** Records an attempt that failed because of its handler or its worker. */
  public void failed(JobId job, AttemptEnd end, String error, Instant now) {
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

  /** Whether the worker has failed often enough to be compared with other workers. */
  boolean isSuspect() {
    return weightInRow >= MIN_FAILURES;
  }

  /**
   * Whether the worker has failed often enough to be reported to an operator. A single crash is not
   * enough.
   */
  public boolean keepsFailing() {
    return failuresInRow >= MIN_FAILURES;
  }

  /** The moving average of the share of attempts that fail, from 0 to 1. */
  public double failureRate() {
    return failureRate;
  }

  /**
   * Whether this worker is an outlier that belongs in quarantine, compared to a worker with the
   * given failure rate.
   */
  public boolean isOutlierComparedTo(double otherRate) {
    return isSuspect()
        && otherRate < failureRate
        && Math.pow(otherRate, (double) weightInRow) < SIGNIFICANCE;
  }

  public Instant nextTrialAt() {
    return nextTrialAt;
  }

  public void beginTrial(Instant now) {
    isOnTrial = true;
    nextTrialAt = now.plus(interval.delay());
  }

  /**
   * Cancels a trial because the store had no job for it, so that the next trial can start
   * immediately.
   */
  void allowTrial() {
    isOnTrial = false;
    nextTrialAt = Instant.MIN;
  }

  /** Describes a worker that {@link #keepsFailing}. */
  Quarantine describe(PeerId worker, WorkType type) {
    return new Quarantine(worker, type, Objects.requireNonNull(lastJob), lastError);
  }
}
