package io.grapevine.job.selection;

import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * What the requester knew of a worker when it awarded a job.
 *
 * @param free the number of slots that the worker reserved for such jobs
 * @param expectedIn the time from the award to the result; null if no such run is known
 * @param load the load of the worker by its latest bid, and the awards and results since
 * @param standing whether the worker could have had the job
 * @param answer the bid that reserved its slot, or else its latest answer; absent if it has
 *     answered no offer since the requester started
 */
public record ScoredBid(
    PeerId worker,
    int free,
    @Nullable Duration expectedIn,
    Load load,
    Standing standing,
    @Nullable OfferAnswer answer) {

  /** Whether a worker could have had a job at the moment of its award. */
  public enum Standing {
    /** The worker reserved a slot for the job. */
    SLOT_RESERVED,
    /**
     * The worker had room, but its bid had expired or other jobs had used up its reserved slots.
     */
    NO_SLOT_RESERVED,
    /** All slots of the worker were taken. */
    BUSY,
    /** The worker had failed lately, was at a rate limit, or may not run this job at all. */
    EXCLUDED
  }
}
