package io.grapevine.simulation;

import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.worker.WorkerEffect;
import java.time.Duration;
import java.time.Instant;

/**
 * The network between the peers of a {@code SpreadWorld}. The defaults describe a local network, in
 * which all peers are connected and nothing is counted.
 */
interface Links {
  /** The connections that a peer has for gossip, as in the simulation of gossip. */
  int NEIGHBOURS = 20;

  /** The additional time for a message in either direction, with a dial if it needs one. */
  default Duration delay(PeerId requester, PeerId worker, Instant now) {
    return Duration.ZERO;
  }

  /** The additional time until gossip has brought an offer to a worker. */
  default Duration gossipDelay(PeerId requester, PeerId worker, Instant now) {
    return Duration.ZERO;
  }

  default boolean areConnected(PeerId requester, PeerId worker, Instant now) {
    return true;
  }

  /** Sees each effect of a scheduler. */
  default void sent(PeerId requester, SchedulerEffect effect, Instant now) {}

  /** Sees each effect of a worker. */
  default void sent(WorkerEffect effect) {}
}
