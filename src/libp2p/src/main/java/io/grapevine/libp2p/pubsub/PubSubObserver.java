package io.grapevine.libp2p.pubsub;

import io.grapevine.libp2p.gossip.GossipCounter;

/**
 * Receives pubsub events for metrics. It is called from several threads, so it must be fast and
 * thread-safe, must not throw, and must not call back into pubsub. A topic is either empty or one
 * that this peer has subscribed or published to, never a string chosen by a remote peer.
 */
public interface PubSubObserver {

  /** An observer that ignores all events. */
  PubSubObserver NOOP = new PubSubObserver() {};

  /** Increments a counter by {@code times}. */
  default void count(GossipCounter counter, String topic, int times) {}

  /** Reports the new size of a topic's mesh, which is 0 after unsubscribing. */
  default void meshSize(String topic, int size) {}
}
