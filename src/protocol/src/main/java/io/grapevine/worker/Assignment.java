package io.grapevine.worker;

import io.grapevine.job.AttemptId;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.libp2p.peer.PeerId;

/**
 * Identifies an attempt at a worker. The requester is part of it, because requesters choose the ids
 * of their jobs. The reservation identifies the bid that allows the attempt to start.
 */
public record Assignment(PeerId requester, AttemptId attempt, ReservationId reservation) {
  @Override
  public String toString() {
    return attempt + " for " + requester.toShortString();
  }
}
