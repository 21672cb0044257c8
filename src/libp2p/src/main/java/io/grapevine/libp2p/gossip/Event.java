package io.grapevine.libp2p.gossip;

import io.grapevine.libp2p.peer.PeerId;

/** An input of the router. */
public sealed interface Event {

  /**
   * A peer is connected. A repeated event changes nothing.
   *
   * @param outbound whether we dialled it
   */
  record PeerConnected(PeerId peer, boolean outbound) implements Event {}

  /** The last connection to a peer is closed. */
  record PeerDisconnected(PeerId peer) implements Event {}

  /** Our stream to the peer is open; its first RPC will hold our subscriptions. */
  record OutgoingOpened(PeerId peer, ProtocolVersion version) implements Event {}

  /** Our stream to the peer is closed, the connection is not. */
  record OutgoingClosed(PeerId peer) implements Event {}

  /** The peer opened a stream to us; its first RPC holds all its subscriptions. */
  record IncomingOpened(PeerId peer) implements Event {}

  /** An RPC came from the peer. */
  record RpcReceived(PeerId peer, Rpc rpc) implements Event {}

  /**
   * A full queue lost a message for the peer; sent once per heartbeat at most.
   *
   * @param stalled whether the peer read nothing at all for the longest time of a write
   */
  record PeerSlow(PeerId peer, boolean stalled) implements Event {}

  /** This peer subscribes to a topic. */
  record Subscribe(String topic) implements Event {}

  /** This peer leaves a topic. */
  record Unsubscribe(String topic) implements Event {}

  /** This peer publishes a message, which is signed already. */
  record Publish(GossipMessage message) implements Event {}

  /** The answer to {@link Effect.Validate}. */
  record MessageValidated(GossipMessage message, Validity validity) implements Event {}

  /** The time of {@link GossipRouter#nextDeadline()} has come. */
  record DeadlineReached() implements Event {}
}
