package io.grapevine.libp2p.gossip;

import io.grapevine.libp2p.peer.PeerId;
import java.util.List;

/**
 * An action that the router asks its driver to perform. Effects must be executed in list order.
 * Control messages come before published messages, because a stream must start with the
 * subscriptions.
 */
public sealed interface Effect {

  /**
   * Send control messages to a peer. Contains no published messages, and may be split into several
   * RPCs.
   */
  record SendControl(PeerId peer, Rpc rpc) implements Effect {}

  /** Send a message to the given distinct peers. It may be dropped under load. */
  record SendMessage(GossipMessage message, List<PeerId> peers) implements Effect {

    public SendMessage {
      peers = List.copyOf(peers);
    }
  }

  /** The peer already has the message, so a copy that is queued for it can be dropped. */
  record PeerHas(PeerId peer, MessageId message) implements Effect {}

  /**
   * Verify the signature, pass the message to the topic's reader, and deliver it if both checks
   * succeed. The driver must always respond with {@link Event.MessageValidated}.
   *
   * @param from the peer that sent it, not necessarily its author
   */
  record Validate(GossipMessage message, PeerId from) implements Effect {}

  /**
   * Increment a counter.
   *
   * @param topic a topic that this peer has subscribed to, or empty; never a string that a remote
   *     peer can choose
   */
  record Count(GossipCounter counter, String topic, int times) implements Effect {}

  /** Close the connections to a peer that cannot keep up. */
  record Disconnect(PeerId peer) implements Effect {}

  /** The size of a topic's mesh has changed. */
  record MeshChanged(String topic, int size) implements Effect {}
}
