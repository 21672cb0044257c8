package io.grapevine.client;

/** The status of a job. The last five constants are final statuses. */
public enum JobStatus {
  /** The job is waiting for its start time, its backoff, its concurrency key or other jobs. */
  SCHEDULED,
  /** The job is due and is waiting for a worker. */
  QUEUED,
  /** The job has been assigned to a worker. */
  RUNNING,
  SUCCEEDED,
  /** No worker was able or willing to run the job before its timeout. */
  REFUSED,
  FAILED,
  CANCELLED,
  /** The job's timeout has elapsed. */
  EXPIRED;

  /** Whether a job with this status has finished. */
  public boolean isFinal() {
    return compareTo(SUCCEEDED) >= 0;
  }
}
