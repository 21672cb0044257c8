package io.grapevine.libp2p.gossip;

import io.grapevine.libp2p.peer.PeerId;

/** An input event for the router. */
public sealed interface Event {

  /**
   * A peer has connected. Duplicate events have no effect.
   *
   * @param outbound whether we dialled it
   */
  record PeerConnected(PeerId peer, boolean outbound) implements Event {}

  /** The last connection to a peer has closed. */
  record PeerDisconnected(PeerId peer) implements Event {}

  /** Our stream to the peer is open; its first RPC will contain our subscriptions. */
  record OutgoingOpened(PeerId peer, ProtocolVersion version) implements Event {}

  /** Our stream to the peer has closed, but the connection is still open. */
  record OutgoingClosed(PeerId peer) implements Event {}

  /** The peer opened a stream to us; its first RPC contains all its subscriptions. */
  record IncomingOpened(PeerId peer) implements Event {}

  /** An RPC was received from the peer. */
  record RpcReceived(PeerId peer, Rpc rpc) implements Event {}

  /**
   * A message for the peer was dropped because its queue is full. Reported at most once per
   * heartbeat.
   *
   * @param stalled whether the peer read nothing until the write timed out
   */
  record PeerSlow(PeerId peer, boolean stalled) implements Event {}

  /** This peer subscribes to a topic. */
  record Subscribe(String topic) implements Event {}

  /** This peer leaves a topic. */
  record Unsubscribe(String topic) implements Event {}

  /** This peer publishes a message that is already signed. */
  record Publish(GossipMessage message) implements Event {}

  /** The answer to {@link Effect.Validate}. */
  record MessageValidated(GossipMessage message, Validity validity) implements Event {}

  /** The deadline returned by {@link GossipRouter#nextDeadline()} has been reached. */
  record DeadlineReached() implements Event {}
}
