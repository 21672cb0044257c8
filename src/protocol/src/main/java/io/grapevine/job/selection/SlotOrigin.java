package io.grapevine.job.selection;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The offer and the bid that won a slot. An offer asks for slots and not for one job, and a slot
 * serves one job after another, so both may be older than the job that runs in the slot.
 *
 * @param bid the bid that reserved the slot
 * @param offeredAt when the requester published the offer
 * @param recipients the number of peers that gossip sent the offer to; absent if the bid came
 *     before gossip had reported it
 * @param reused whether an earlier attempt has run in the slot since the bid
 */
public record SlotOrigin(
    OfferAnswer bid, Instant offeredAt, @Nullable Integer recipients, boolean reused) {

  /** The origin of the same slot for the next job. */
  public SlotOrigin afterUse() {
    return new SlotOrigin(bid, offeredAt, recipients, true);
  }
}
