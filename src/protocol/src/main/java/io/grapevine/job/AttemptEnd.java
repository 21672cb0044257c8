package io.grapevine.job;

/** The reason why an attempt ended. */
public enum AttemptEnd {
  /** The worker delivered a result. */
  SUCCEEDED,
  /** The worker could not be reached, or did not answer the award. */
  DIAL_FAILED,
  /** The worker declined the award. */
  DECLINED,
  /** The connection was lost before the result arrived. */
  CONNECTION_LOST,
  /** The worker sent no heartbeat before its lease expired. */
  HEARTBEATS_MISSED,
  /** The handler failed. */
  WORK_FAILED,
  /** The delivered result does not match the worker's receipt. */
  INVALID_RESULT,
  /** The attempt exceeded the job's {@code attemptTimeout}. */
  TIMED_OUT,
  /**
   * The worker returned the job after starting it, because of a shutdown or a lack of disk space.
   */
  HANDED_BACK,
  /** The worker returned the job unstarted, because it is shutting down or hit a rate limit. */
  NOT_BEGUN,
  /** The client cancelled the job, or another attempt delivered a result first. */
  CANCELLED,
  /** The job's deadline passed. */
  EXPIRED;

  /** Whether the worker did the work and delivered a result. */
  public boolean hasResult() {
    return this == SUCCEEDED;
  }

  /**
   * Whether the handler definitely did not run. A failed dial does not prove this, because a small
   * payload is sent together with its award.
   *
   * @param hasStart whether the job's history records a start for the attempt
   */
  public boolean rulesOutStart(boolean hasStart) {
    return this == NOT_BEGUN || (this == DECLINED && !hasStart);
  }
}
