package io.grapevine.job;

import io.grapevine.libp2p.peer.PeerId;

/**
 * A worker's refusal of an offer, with the reason for the client.
 *
 * @param offer the id of the offer
 * @param detail a sentence for people; may be empty, at most 200 characters
 */
public record Refusal(long offer, PeerId worker, RefusalReason reason, String detail) {}
