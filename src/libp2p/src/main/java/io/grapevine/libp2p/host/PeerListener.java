package io.grapevine.libp2p.host;

import io.grapevine.libp2p.peer.PeerId;
import java.util.Set;

/**
 * Receives events about peers rather than connections, so a second connection to a peer is not
 * reported. A host calls its listeners sequentially on one thread, so they must return quickly.
 * Exceptions are logged and otherwise ignored.
 */
public interface PeerListener {
  /** The first connection to the peer has opened. */
  default void peerConnected(PeerId peer) {}

  /**
   * Identify has reported the peer's protocols. Called once after each connect, and again when they
   * change.
   */
  default void peerIdentified(PeerId peer, Set<String> protocols) {}

  /**
   * Identify has reported the peer's addresses. Called once after each connect, and again when the
   * peer advertises other addresses or connects from a new one.
   */
  default void peerLocated(PeerId peer) {}

  /** This machine has gained or lost an IP address, so unreachable peers may now be reachable. */
  default void addressesChanged() {}

  /** The last connection to the peer has closed. */
  default void peerDisconnected(PeerId peer) {}
}
