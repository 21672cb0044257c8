package io.grapevine.job;

/** The delivery guarantee of a job, which determines whether it may run more than once. */
public enum Delivery {
  /** After a temporary failure, another worker gets the job, so it may run more than once. */
  AT_LEAST_ONCE,
  /** If a worker may have started the job, no other worker gets it. */
  AT_MOST_ONCE
}
