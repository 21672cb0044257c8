package io.grapevine.job;

import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * What the requester knew of a worker when it awarded a job.
 *
 * @param free slots that the worker held for such jobs; 0 if it was busy
 * @param expectedIn time from the award to the result; absent if no such run is known
 * @param load of the worker by its latest bid, and the awards and results since
 */
public record ScoredBid(PeerId worker, int free, @Nullable Duration expectedIn, Load load) {}
