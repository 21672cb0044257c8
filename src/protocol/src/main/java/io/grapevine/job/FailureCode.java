package io.grapevine.job;

/** The machine-readable cause of a failure. */
public enum FailureCode {
  /** No peer that supports the work type could be reached, or none responded. */
  NO_WORKERS,
  /** All workers that responded refused the job. */
  ALL_REFUSED,
  /** All allowed attempts are used up. */
  ATTEMPTS_EXHAUSTED,
  /** The job's deadline passed. */
  DEADLINE_EXCEEDED,
  /** The client cancelled the job. */
  CANCELLED,
  /**
   * The handler rejected the input. If the failure is retryable, another version of the handler may
   * accept the input.
   */
  INPUT_REJECTED,
  /** The handler failed. */
  WORK_FAILED,
  /**
   * The worker could not resolve or reach a host or network that the job needs. Another worker may
   * succeed.
   */
  UNREACHABLE,
  /**
   * The worker or its endpoint was lost after the job may have started. This fails a job that must
   * not run twice.
   */
  POSSIBLY_STARTED,
  /** The worker is shutting down and returned the job unfinished. */
  WORKER_STOPPING,
  /** A bug in Grapevine, or corrupt data in its store. */
  INTERNAL,
  /**
   * The work did not start because of a rate limit on all jobs with the same work type and
   * requirements. No attempt is used up.
   */
  THROTTLED,
  /** Like {@link #THROTTLED}, but the limit applies only to this job. */
  DEFERRED,

  /** Like {@link #DEFERRED}, but the job waits for disk space at its requester. */
  DEFERRED_FOR_SPACE,

  /** The requester's disk has too little space for the job's files. */
  DISK_FULL,

  /** The requester could not read the payload from its store or bucket. No attempt is used up. */
  PAYLOAD_UNREADABLE;

  /** Whether a limit prevented the work from starting, in which case the job only has to wait. */
  public boolean isLimit() {
    return this == THROTTLED || this == DEFERRED || this == DEFERRED_FOR_SPACE;
  }
}
