package io.grapevine.job;

import io.grapevine.job.selection.OfferAnswer;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The offer and the bid through which a slot was obtained. An offer requests slots rather than a
 * worker for a specific job, and a slot is reused for successive jobs, so the offer and the bid may
 * be older than the job that runs in the slot.
 *
 * @param bid the bid that reserved the slot
 * @param offeredAt when the requester published the offer
 * @param recipients the number of peers that the offer was gossiped to; null if the bid arrived
 *     before that number was known
 * @param reused whether an earlier attempt has run in the slot since the bid
 * @param declared the options that the bid has declared for the slot's attempts; null for none
 */
public record SlotOrigin(
    OfferAnswer bid,
    Instant offeredAt,
    @Nullable Integer recipients,
    boolean reused,
    @Nullable Declaration declared) {

  /** Returns a copy that marks the slot as reused. */
  public SlotOrigin afterUse() {
    return new SlotOrigin(bid, offeredAt, recipients, true, declared);
  }
}
