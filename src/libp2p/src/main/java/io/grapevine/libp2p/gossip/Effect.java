package io.grapevine.libp2p.gossip;

import io.grapevine.libp2p.peer.PeerId;
import java.util.List;

/**
 * What the driver does for the router, in the order of the list. Control for a peer comes before
 * messages, since the subscriptions must be the first thing on a stream.
 */
public sealed interface Effect {

  /** Send control to a peer. Holds no messages. May need several RPCs. */
  record SendControl(PeerId peer, Rpc rpc) implements Effect {}

  /** Send a message to peers, each different. May be dropped under load. */
  record SendMessage(GossipMessage message, List<PeerId> peers) implements Effect {

    public SendMessage {
      peers = List.copyOf(peers);
    }
  }

  /** A peer has sent a message itself: a copy that waits for it need not be sent. */
  record PeerHas(PeerId peer, MessageId message) implements Effect {}

  /**
   * Check the signature, ask the topic's reader, deliver the message if both accept it, and always
   * answer with {@link Event.MessageValidated}.
   *
   * @param from the peer that sent it, not necessarily its author
   */
  record Validate(GossipMessage message, PeerId from) implements Effect {}

  /**
   * Count something.
   *
   * @param topic a topic that this peer has subscribed to, or empty: never a text that a remote
   *     peer can choose
   */
  record Count(GossipCounter counter, String topic, int times) implements Effect {}

  /** Close the connections to a peer that does not keep up. */
  record Disconnect(PeerId peer) implements Effect {}

  /** The mesh of a topic has another size. */
  record MeshChanged(String topic, int size) implements Effect {}
}
