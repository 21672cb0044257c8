package io.grapevine.client;

/** Where a job stands. The last five are its possible outcomes. */
public enum JobStatus {
  /** It waits for its time, its backoff, its concurrency key or other jobs. */
  SCHEDULED,
  /** It is due, and waits for a worker. */
  QUEUED,
  /** A worker has it. */
  RUNNING,
  SUCCEEDED,
  /** No worker could or would do it before its timeout. */
  REFUSED,
  FAILED,
  CANCELLED,
  /** Its timeout has passed. */
  EXPIRED;

  /** Whether the job is over. */
  public boolean isFinal() {
    return compareTo(SUCCEEDED) >= 0;
  }
}
