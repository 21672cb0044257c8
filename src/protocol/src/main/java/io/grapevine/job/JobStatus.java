package io.grapevine.job;

public enum JobStatus {
  /**
   * The job is not due yet, and is only in the store. It waits for its time, the end of a backoff,
   * its concurrency key, or another job.
   */
  SCHEDULED,
  /** The job is due, and waits for a slot. */
  QUEUED,
  /** An offer is out for this very job, which needs another attempt. */
  SOLICITING,
  /** A slot was chosen and its worker is being dialled. */
  DIALING,
  /** A worker has the job. */
  RUNNING,
  /** A worker delivered a result. */
  SUCCEEDED,
  /** No worker accepted it. */
  REFUSED,
  /** All attempts failed, or one failed for good. */
  FAILED,
  /** The client cancelled it. */
  CANCELLED,
  /** Its deadline passed. */
  EXPIRED;

  /** Whether the job is over. */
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
