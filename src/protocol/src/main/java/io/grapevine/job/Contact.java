package io.grapevine.job;

/** How a requester stands with the worker of an open attempt. */
public enum Contact {
  /** The worker was heard lately. */
  HEARD,
  /** The worker has not been heard for a while, and the job still waits for it. */
  SILENT,
  /** The worker has been silent for so long that any other one may have the job. */
  LOST,
  /** The worker has finished, and keeps the result until the requester's disk has room for it. */
  RESULT_WAITING
}
