package io.grapevine.job;

import io.grapevine.libp2p.peer.PeerId;

/**
 * A worker's refusal of an offer, with the reason for the client.
 *
 * @param offer the id of the offer
 * @param detail a human-readable explanation of at most 200 characters; may be empty
 */
public record Refusal(long offer, PeerId worker, RefusalReason reason, String detail) {}
