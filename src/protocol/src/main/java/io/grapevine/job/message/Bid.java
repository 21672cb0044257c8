package io.grapevine.job.message;

import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Load;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A worker's answer to an offer: it reserves slots for the requester's jobs of this kind.
 *
 * @param offer the id of the offer
 * @param worker the bidder; proven by the stream on which the bid came
 * @param reservation the id of the reserved slots, which the awards quote
 * @param slots the number of slots, 1 to {@value #MAX_SLOTS}
 * @param inUse the number of further slots in which such jobs of this requester run; null if the
 *     worker does not report it
 * @param validFor how long the slots are reserved, from receipt
 * @param maxPayloadSize the largest payload that the worker accepts, in bytes
 * @param runTime how long such a job takes there; absent if the worker has not done one yet
 */
public record Bid(
    long offer,
    PeerId worker,
    ReservationId reservation,
    int slots,
    @Nullable Integer inUse,
    Duration validFor,
    long maxPayloadSize,
    Load load,
    @Nullable Duration runTime,
    Attributes attributes) {
  /** The maximum number of slots in one bid. */
  public static final int MAX_SLOTS = 1_000;

  /**
   * The most short jobs of one kind that a worker holds for a requester beyond the running ones.
   */
  public static final int MAX_HELD = 64;

  /**
   * @throws IllegalArgumentException if a number or a time is outside its range
   */
  public Bid {
    if (slots < 1 || slots > MAX_SLOTS || maxPayloadSize < 0) {
      throw new IllegalArgumentException("a bid has 1 to " + MAX_SLOTS + " slots");
    }
    if (!validFor.isPositive() || (runTime != null && runTime.isNegative())) {
      throw new IllegalArgumentException("a bid is valid for some time, and a job takes some");
    }
  }
}
