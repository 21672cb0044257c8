package io.grapevine.job;

/** The kind of a failure, for programs. */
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
  /** The handler rejected the input; other workers would do so too. */
  INPUT_REJECTED,
  /** The handler failed. */
  WORK_FAILED,
  /** The worker could not reach a name, host or network that the job needs. Another worker may. */
  UNREACHABLE,
  /** The worker was lost after it may have started, and the job must not run twice. */
  POSSIBLY_STARTED,
  /** The worker is about to stop and gave the job back unfinished. */
  WORKER_STOPPING,
  /** A defect of Grapevine, or damage in its store. */
  INTERNAL,
  /** Nothing was done, because a limit holds for all jobs of this kind. It uses up no attempt. */
  THROTTLED,
  /** Likewise, but the limit holds only for this job, or for the group of this item. */
  DEFERRED,
  /**
   * The work was done, and its result reports a failure, as an exit code other than 0 does. The job
   * has that result. This is final, and no fault of the worker.
   */
  FAILED_RESULT;

  /** Whether the work was not begun, and only has to wait. */
  public boolean isLimit() {
    return this == THROTTLED || this == DEFERRED;
  }
}
