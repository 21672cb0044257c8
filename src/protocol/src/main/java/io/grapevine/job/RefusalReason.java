package io.grapevine.job;

/** The reason why a worker does not bid on an offer for a work type that it supports. */
public enum RefusalReason {
  /** No slot is free. The worker bids as soon as a slot becomes free. */
  BUSY,
  /** The worker's invitation does not allow this work type. */
  NOT_ALLOWED,
  /** The worker is shutting down. */
  SHUTTING_DOWN,
  /** The worker does not meet a requirement of the offer. */
  UNSUITABLE,
  /** A dependency of the handler on this worker, such as an HTTP endpoint, is currently down. */
  UNAVAILABLE
}
