package io.grapevine.libp2p.pubsub;

import io.grapevine.libp2p.gossip.GossipCounter;

/**
 * Counts what pubsub does. Called on several threads of pubsub: must be quick and thread-safe, must
 * not throw, and must not call back into pubsub. A topic is one that this peer has subscribed to or
 * published on, or empty; it is never a text that a remote peer chose.
 */
public interface PubSubObserver {

  /** Counts nothing. */
  PubSubObserver NOOP = new PubSubObserver() {};

  /** Something happened this many times. */
  default void count(GossipCounter counter, String topic, int times) {}

  /** The mesh of a topic has another size; 0 also after unsubscribing. */
  default void meshSize(String topic, int size) {}
}
