package io.grapevine.libp2p.host;

import io.grapevine.libp2p.peer.PeerId;
import java.util.Set;

/**
 * Receives events of peers, not of connections: a second connection to a peer is not reported.
 * Calls of one host come one after another from one thread, so a listener must be short; what it
 * throws is logged and otherwise ignored.
 */
public interface PeerListener {
  /** The first connection with the peer is open. */
  default void peerConnected(PeerId peer) {}

  /**
   * Identify has reported the protocols of the peer: once after each connect, and again when they
   * change.
   */
  default void peerIdentified(PeerId peer, Set<String> protocols) {}

  /**
   * Identify has reported where the peer is: once after each connect, and again when it states
   * other addresses or connects from another one.
   */
  default void peerLocated(PeerId peer) {}

  /** This machine got or lost an address. Peers that were out of reach may be in reach now. */
  default void addressesChanged() {}

  /** The last connection with the peer has ended. */
  default void peerDisconnected(PeerId peer) {}
}
