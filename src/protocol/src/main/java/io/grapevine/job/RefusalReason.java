package io.grapevine.job;

/** Why a worker that knows the type of an offer does not bid. */
public enum RefusalReason {
  /** No slot is free. The worker bids when one is. */
  BUSY,
  /** The requester is not on the worker's allow-list. */
  NOT_ALLOWED,
  /** The worker is about to stop. */
  SHUTTING_DOWN,
  /** The worker does not meet a requirement of the offer. */
  UNSUITABLE,
  /** Something that the work needs at this worker, such as an HTTP endpoint, is down now. */
  UNAVAILABLE
}
