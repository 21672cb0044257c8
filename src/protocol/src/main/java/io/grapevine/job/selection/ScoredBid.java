package io.grapevine.job.selection;

import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of what the requester knew about a worker when it awarded a job.
 *
 * @param free the number of slots that the worker reserved for such jobs
 * @param expectedIn the expected time from the award to the result; null if there is no estimate
 * @param load the worker's load according to its latest bid, adjusted for later awards and results
 * @param standing whether the worker could have received the job
 * @param answer the bid that reserved the worker's slot, or else its latest response; null if it
 *     has not responded to any offer since the requester started
 */
public record ScoredBid(
    PeerId worker,
    int free,
    @Nullable Duration expectedIn,
    Load load,
    Standing standing,
    @Nullable OfferAnswer answer) {

  /** Whether a worker could have received a job at the time of the award. */
  public enum Standing {
    /** The worker reserved a slot for the job. */
    SLOT_RESERVED,
    /**
     * The worker had spare capacity, but its bid had expired or other jobs had used up its reserved
     * slots.
     */
    NO_SLOT_RESERVED,
    /** All slots of the worker were taken. */
    BUSY,
    /** The worker had failed recently, was rate limited, or is not allowed to run this job. */
    EXCLUDED
  }
}
