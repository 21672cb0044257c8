package io.grapevine.worker;

import io.grapevine.job.WorkType;
import io.grapevine.job.message.Offer;
import io.grapevine.job.selection.Readiness;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;

/** What one requester wants for one kind of job, and the slots that it has for them. */
final class Demand {
  final Reservation.Purpose purpose;

  Offer offer;
  Readiness readiness;
  ResourceShares needs = new ResourceShares(Map.of());

  /** Whether the latest offer was refused, so that no more slots are granted. */
  boolean isRefused;

  /** Jobs that wait at the requester, by its latest offer or award. */
  int waiting;

  Instant heardAt;

  /** Jobs that wait here, as {@link HeldJobs}. */
  int held;

  /** Slots with an attempt. */
  int running;

  /** Slots that wait for an award. */
  int reserved;

  /** When the latest slot was granted or kept. */
  Instant reservedSince = Instant.EPOCH;

  /**
   * How long a slot waits for an award although others want it. A slow store needs more than usual.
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
