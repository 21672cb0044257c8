package io.grapevine.worker;

import io.grapevine.job.RefusalReason;
import io.grapevine.job.message.DeclineReason;

/** An action of a {@link Worker}, for meters and logs. */
public sealed interface WorkerReport {
  /** Slots are reserved for a bid. */
  record Reserved(long offer, int slots) implements WorkerReport {}

  /** Slots were reserved for a requester and not used. */
  record Unused(int slots) implements WorkerReport {}

  /** An offer was refused. */
  record Refused(long offer, RefusalReason reason) implements WorkerReport {}

  /** An offer was not answered. */
  record Skipped(long offer, SkipReason why) implements WorkerReport {}

  /** Why a worker does not answer an offer. */
  enum SkipReason {
    /** The worker is not in the sample, or the offer is restricted to other workers. */
    NOT_SAMPLED,
    /** The requester is sending too many offers. */
    TOO_OFTEN
  }

  /** An award was declined. */
  record Declined(Assignment assignment, DeclineReason reason) implements WorkerReport {}

  /** A handler ended. */
  record RunEnded(Assignment assignment, boolean succeeded) implements WorkerReport {}

  /** A result was removed before it was acknowledged. */
  record ResultExpired(Assignment assignment) implements WorkerReport {}
}
