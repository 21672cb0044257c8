package io.grapevine.scheduler.market;

import io.grapevine.job.AwardToken;
import io.grapevine.libp2p.peer.PeerId;

/**
 * The use of a worker's slot, or of its credit, by one attempt.
 *
 * @param isHeld whether the attempt may wait at the worker
 */
public record Booking(PeerId worker, AwardToken token, Slot slot, boolean isHeld) {}
