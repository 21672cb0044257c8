package io.grapevine.libp2p.pubsub;

import io.grapevine.libp2p.peer.PeerId;
import java.util.List;
import java.util.Set;

/**
 * Port: signed gossip by topic, as each libp2p stack has it. {@link PubSub} is the one of this
 * stack. Safe for use by many threads. A call throws an {@link IllegalStateException} if the router
 * does not answer in time.
 */
public interface GossipService extends AutoCloseable {
  /**
   * Subscribes to a topic: informs all peers and fills the mesh immediately.
   *
   * @param reader the reader that gets each message of other peers once. Messages can arrive at the
   *     same time and out of order. A rejected one lowers the score of its sender
   * @throws IllegalStateException if this peer has subscribed to the topic already
   * @throws IllegalArgumentException if the topic is empty or too long
   */
  void subscribe(String topic, TopicReader reader);

  /**
   * Signs a message and queues it for the topic's peers. This peer need not have subscribed.
   *
   * @param message the payload, which must not be modified afterwards
   * @return the number of peers for which the message was queued, which is no acknowledgement
   * @throws IllegalArgumentException if the message does not fit into one RPC, or the topic is
   *     empty or too long
   */
  int publish(String topic, byte[] message);

  /** Connected peers that have subscribed to the topic and can be sent to. */
  Set<PeerId> subscribers(String topic);

  /** The topics that this peer has subscribed to, in that order. */
  List<TopicSnapshot> topics();

  @Override
  void close();
}
