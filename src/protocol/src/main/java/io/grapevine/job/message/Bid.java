package io.grapevine.job.message;

import io.grapevine.job.Declaration;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Load;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A worker's answer to an offer: it reserves slots for the jobs that the offer describes.
 *
 * @param offer the id of the offer
 * @param worker the bidder, authenticated by the stream on which the bid arrived
 * @param reservation the id of the reserved slots, which awards refer to
 * @param slots the number of slots, 1 to {@value #MAX_SLOTS}
 * @param inUse the number of additional slots that are already running such jobs for this
 *     requester; null if the worker does not report it
 * @param validFor how long the slots are reserved, counted from when the bid is received
 * @param maxPayloadSize the largest payload that the worker accepts, in bytes
 * @param runTime the typical run time of such a job on the worker; null if it has not run one yet
 * @param declared the options that the worker's handler declares; null for none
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
    Attributes attributes,
    @Nullable Declaration declared) {
  /** The maximum number of slots in one bid. */
  public static final int MAX_SLOTS = 1_000;

  /**
   * The maximum number of short jobs of one kind that a worker holds for a requester, in addition
   * to the running ones.
   */
  public static final int MAX_HELD = 64;

  /**
   * @throws IllegalArgumentException if a number or a time is outside its range
   */
  public Bid {
    if (slots < 1 || slots > MAX_SLOTS || maxPayloadSize < 0) {
      throw new IllegalArgumentException(
          "a bid must have 1 to " + MAX_SLOTS + " slots and a non-negative maxPayloadSize");
    }
    if (!validFor.isPositive() || (runTime != null && runTime.isNegative())) {
      throw new IllegalArgumentException(
          "validFor must be positive, and runTime must not be negative");
    }
  }

  /** Caps the declaration at a requester's limits: see {@link Declaration#within}. */
  public Bid within(int attemptLimit) {
    return declared == null
        ? this
        : new Bid(
            offer,
            worker,
            reservation,
            slots,
            inUse,
            validFor,
            maxPayloadSize,
            load,
            runTime,
            attributes,
            declared.within(attemptLimit));
  }
}
