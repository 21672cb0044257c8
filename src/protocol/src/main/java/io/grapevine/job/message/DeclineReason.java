package io.grapevine.job.message;

/** Why a worker declines an award. */
public enum DeclineReason {
  /** The worker does not know the bid that the award refers to. */
  NO_BID,
  /** The reservation has expired, and no slot is free. */
  NO_CAPACITY,
  /** The worker is shutting down. */
  SHUTTING_DOWN,
  /**
   * The attempt already ran on this worker, and its result is no longer available. An attempt never
   * runs twice.
   */
  ALREADY_ENDED,
  /** The award does not match the offer. */
  INVALID
}
