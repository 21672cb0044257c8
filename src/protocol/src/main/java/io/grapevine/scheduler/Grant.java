package io.grapevine.scheduler;

import io.grapevine.job.AttemptId;
import io.grapevine.job.AwardToken;
import io.grapevine.job.JobEvent;
import io.grapevine.job.selection.ChoiceReason;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.job.selection.ScoredBid;
import io.grapevine.job.selection.SlotOrigin;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;
import java.util.List;

/**
 * One unit of a worker's credit that the matching has chosen. It is an award without its job, which
 * the store may still have to pick.
 *
 * @param bids the workers that were considered, this one first
 * @param held whether the job may have to wait at the worker
 * @param maxPayloadSize the largest payload that the worker accepts, in bytes
 */
public record Grant(
    Instant at,
    PeerId worker,
    ReservationId reservation,
    AwardToken token,
    SlotOrigin slot,
    List<ScoredBid> bids,
    boolean held,
    long maxPayloadSize,
    ChoiceReason reason) {

  JobEvent.Awarded award(AttemptId attempt, Instant when) {
    return new JobEvent.Awarded(
        attempt.job(), when, attempt, worker, reservation, token, slot, bids, held, reason);
  }
}
