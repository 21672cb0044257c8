package io.grapevine.job;

/** The state of a requester's contact with the worker of an open attempt. */
public enum Contact {
  /** A message from the worker was received recently. */
  HEARD,
  /**
   * No message from the worker has been received for a while, but the job is still waiting for that
   * worker.
   */
  SILENT,
  /** The worker has been silent for too long, so the job may be reassigned to another worker. */
  LOST,
  /** The worker has finished, and retains the result until the requester has enough disk space. */
  RESULT_WAITING
}
