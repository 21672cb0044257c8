package io.grapevine.job.message;

/** Why a worker declines an award. */
public enum DeclineReason {
  /** It does not know a bid for this offer. */
  NO_BID,
  /** Its reservation expired, and no slot is free. */
  NO_CAPACITY,
  /** It is about to stop. */
  SHUTTING_DOWN,
  /** The attempt ran here before and its result is gone; it does not run twice. */
  ALREADY_ENDED,
  /** The award does not match the offer. */
  INVALID,
  /** It does no jobs of this submitter. */
  NOT_ALLOWED
}
