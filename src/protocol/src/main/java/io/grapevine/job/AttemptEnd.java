package io.grapevine.job;

/** Why an attempt is over. */
public enum AttemptEnd {
  /** The worker delivered a result. */
  SUCCEEDED,
  /** The worker could not be reached, or did not answer the award. */
  DIAL_FAILED,
  /** The worker declined the award. */
  DECLINED,
  /** The connection broke before the result came. */
  CONNECTION_LOST,
  /** The worker fell silent for longer than its lease. */
  HEARTBEATS_MISSED,
  /** The handler failed. */
  WORK_FAILED,
  /** What the worker delivered does not match its own receipt. */
  INVALID_RESULT,
  /** The attempt exceeded the job's {@code attemptTimeout}. */
  TIMED_OUT,
  /** The worker is about to stop or has no room, and gave the job back after it had begun. */
  HANDED_BACK,
  /** The worker returned the job unstarted, because it is shutting down or hit a rate limit. */
  NOT_BEGUN,
  /** The client cancelled the job, or another attempt delivered first. */
  CANCELLED,
  /** The job's deadline passed. */
  EXPIRED;

  /** Whether the worker did the work and delivered a result. */
  public boolean hasResult() {
    return this == SUCCEEDED;
  }

  /**
   * Whether the handler has certainly not run. A failed dial does not prove that, because a small
   * payload goes with its award.
   *
   * @param hasStart whether the history has a start of the attempt
   */
  public boolean rulesOutStart(boolean hasStart) {
    return this == NOT_BEGUN || (this == DECLINED && !hasStart);
  }
}
