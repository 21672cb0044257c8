package io.grapevine.libp2p.pubsub;

import io.grapevine.libp2p.peer.PeerId;
import java.util.List;
import java.util.Set;

/**
 * The API for signed publish/subscribe that every libp2p stack provides. {@link PubSub} is this
 * stack's implementation. Implementations are thread-safe, and throw an {@link
 * IllegalStateException} if the router does not respond in time.
 */
public interface GossipService extends AutoCloseable {
  /**
   * Subscribes to a topic: informs all peers and fills the mesh immediately.
   *
   * @param reader receives each message from other peers once. Messages can arrive concurrently and
   *     out of order. A rejected one lowers the score of its sender
   * @throws IllegalStateException if this peer is already subscribed to the topic
   * @throws IllegalArgumentException if the topic is empty or too long
   */
  void subscribe(String topic, TopicReader reader);

  /**
   * Signs a message and queues it for the topic's peers. This peer need not have subscribed.
   *
   * @param message the payload, which must not be modified afterwards
   * @return the number of peers for which the message was queued, which does not imply delivery
   * @throws IllegalArgumentException if the message does not fit into one RPC, or the topic is
   *     empty or too long
   */
  int publish(String topic, byte[] message);

  /**
   * Returns the connected peers that have subscribed to the topic and to which messages can be
   * sent.
   */
  Set<PeerId> subscribers(String topic);

  /** Returns the topics that this peer has subscribed to, in order of subscription. */
  List<TopicSnapshot> topics();

  @Override
  void close();
}
