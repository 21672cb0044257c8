package io.grapevine.job;

import io.grapevine.job.selection.Readiness;
import io.grapevine.libp2p.peer.PeerId;

/**
 * A worker's refusal of an offer, with the reason for the client.
 *
 * @param offer id of the offer
 * @param detail a sentence for people; may be empty, at most 200 characters
 * @param code the cause for programs, which must not read the detail: for {@link
 *     RefusalReason#UNSUITABLE} the attribute that does not fit, and for {@link
 *     RefusalReason#UNAVAILABLE} the {@link Readiness#code} of the handler; may be empty
 */
public record Refusal(long offer, PeerId worker, RefusalReason reason, String detail, String code) {
  /** A refusal without a code. */
  public Refusal(long offer, PeerId worker, RefusalReason reason, String detail) {
    this(offer, worker, reason, detail, "");
  }
}
