package io.grapevine.scheduler;

import io.grapevine.job.AttemptId;
import io.grapevine.job.Receipt;
import io.grapevine.job.ReservationId;
import io.grapevine.libp2p.peer.PeerId;

/**
 * One award of the job to one worker.
 *
 * @param reservation that of the slot
 */
record Attempt(AttemptId id, PeerId worker, ReservationId reservation) {
  /**
   * Whether the receipt is for a result of this attempt, for this requester. Its digest and its
   * signature were checked before.
   */
  boolean isProvenBy(Receipt receipt, PeerId requester) {
    return receipt.attempt().equals(id)
        && receipt.worker().equals(worker)
        && receipt.requester().equals(requester);
  }
}
