package io.grapevine.network;

import java.time.Duration;

/** Lets simulations pack outcomes into envelopes as a peer does. */
public final class OutcomeIntervals {
  private OutcomeIntervals() {}

  /** The time for which a requester collects outcomes after an envelope with so many. */
  public static Duration after(int outcomes) {
    return GossipPublisher.intervalAfter(outcomes);
  }
}
