package io.grapevine.job;

/** The machine-readable cause of a failure. */
public enum FailureCode {
  /** No peer that knows the work type could be reached, or none answered. */
  NO_WORKERS,
  /** Every worker that answered refused. */
  ALL_REFUSED,
  /** All allowed attempts are used up. */
  ATTEMPTS_EXHAUSTED,
  /** The job's deadline passed. */
  DEADLINE_EXCEEDED,
  /** The client cancelled the job. */
  CANCELLED,
  /** The handler rejected the input. If the failure is retryable, another release may accept it. */
  INPUT_REJECTED,
  /** The handler failed. */
  WORK_FAILED,
  /** The worker could not reach a name, host or network that the job needs. Another worker may. */
  UNREACHABLE,
  /**
   * The worker or its endpoint was lost after it may have started. That ends a job which must not
   * run twice.
   */
  POSSIBLY_STARTED,
  /** The worker is about to stop and gave the job back unfinished. */
  WORKER_STOPPING,
  /** A defect of Grapevine, or damage in its store. */
  INTERNAL,
  /**
   * The work did not start because of a rate limit on all jobs of this kind. No attempt is used up.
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

  /** Whether a limit kept the work from starting, so that the job only has to wait. */
  public boolean isLimit() {
    return this == THROTTLED || this == DEFERRED || this == DEFERRED_FOR_SPACE;
  }
}
