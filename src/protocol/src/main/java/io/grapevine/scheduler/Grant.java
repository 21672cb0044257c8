package io.grapevine.scheduler;

import io.grapevine.job.AttemptId;
import io.grapevine.job.AwardToken;
import io.grapevine.job.JobEvent;
import io.grapevine.job.SlotOrigin;
import io.grapevine.job.selection.ChoiceReason;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.job.selection.ScoredBid;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;
import java.util.List;

/**
 * The decision to send one job to the worker that {@code Matching} chose. Unlike an award, a grant
 * is not yet bound to a job, because the store may still have to pick the job.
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
    SlotOrigin origin,
    List<ScoredBid> bids,
    boolean held,
    long maxPayloadSize,
    ChoiceReason reason) {

  public JobEvent.Awarded award(AttemptId attempt, Instant when) {
    return new JobEvent.Awarded(
        attempt.job(), when, attempt, worker, reservation, token, origin, bids, held, reason);
  }
}
