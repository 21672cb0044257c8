package io.grapevine.job;

public enum JobStatus {
  /**
   * The job is not due yet, and exists only in the store. It waits for its start time, the end of a
   * backoff, its concurrency key, or another job.
   */
  SCHEDULED,
  /** The job is due and is waiting for a slot. */
  QUEUED,
  /** The job needs another attempt, and an offer has been published specifically for it. */
  SOLICITING,
  /** A slot was chosen and its worker is being dialled. */
  DIALING,
  /** A worker has the job. */
  RUNNING,
  /** A worker delivered a result. */
  SUCCEEDED,
  /** No worker accepted the job. */
  REFUSED,
  /** All attempts failed, or one failed with a non-retryable error. */
  FAILED,
  /** The client cancelled the job. */
  CANCELLED,
  /** The job's deadline passed. */
  EXPIRED;

  /** Whether the job has ended. */
  public boolean isFinal() {
    return switch (this) {
      case SCHEDULED, QUEUED, SOLICITING, DIALING, RUNNING -> false;
      case SUCCEEDED, REFUSED, FAILED, CANCELLED, EXPIRED -> true;
    };
  }

  /** Whether the job has ended without success, so that it can be retried. */
  public boolean isDead() {
    return isFinal() && this != SUCCEEDED;
  }
}
