package io.grapevine.worker;

import io.grapevine.job.WorkType;
import io.grapevine.job.message.Offer;
import io.grapevine.job.selection.Readiness;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;

/** One requester's demand for slots for one kind of job, and the slots that it currently has. */
final class Demand {
  final Reservation.Purpose purpose;

  Offer offer;
  Readiness readiness;
  ResourceShares needs = new ResourceShares(Map.of());

  /** Whether the latest offer was refused, so that no more slots are reserved. */
  boolean isRefused;

  /** The number of jobs waiting at the requester, according to its latest offer or award. */
  int waiting;

  Instant heardAt;

  /** The number of jobs waiting at this worker as {@link HeldJobs}. */
  int held;

  /** The number of slots in use by attempts. */
  int running;

  /** The number of slots that are reserved and waiting for an award. */
  int reserved;

  /** When the latest slot was reserved or kept. */
  Instant reservedSince = Instant.EPOCH;

  /**
   * How long a reserved slot waits for an award while other demands want it. It grows for a
   * requester with a slow store.
   */
  Duration awardTime = Bidder.AWARD_TIME;

  Demand(Reservation.Purpose purpose, Offer offer, Readiness readiness, Instant now) {
    this.purpose = purpose;
    this.offer = offer;
    this.readiness = readiness;
    this.heardAt = now;
  }

  PeerId requester() {
    return offer.requester();
  }

  WorkType type() {
    return offer.type();
  }

  int slots() {
    return running + reserved;
  }

  boolean wantsSlot() {
    return !isRefused && waiting + held > reserved;
  }

  boolean isInUse() {
    return slots() + held > 0;
  }
}
