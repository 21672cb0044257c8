package io.grapevine.job;

/** How often a job may run. */
public enum Delivery {
  /** After a temporary failure, another worker gets the job, so it may run more than once. */
  AT_LEAST_ONCE,
  /** If a worker may have started the job, no other worker gets it. */
  AT_MOST_ONCE,
  /**
   * The client reads the output while the worker makes it. Until the first piece has left for the
   * client, another worker may get the job; after that, none. The job ends with its client, and
   * payload and output are not stored.
   */
  LIVE
}
