package io.grapevine.network.wire;

import io.grapevine.job.Refusal;
import io.grapevine.job.message.Bid;

/** A message on a bid stream. */
public sealed interface BidMessage {
  /** Sent by a worker that has reserved slots for an offer. */
  record Placed(Bid bid) implements BidMessage {}

  /** Sent by a worker that cannot bid on an offer right now. */
  record Refused(Refusal refusal) implements BidMessage {}
}
