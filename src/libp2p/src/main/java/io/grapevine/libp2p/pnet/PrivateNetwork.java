package io.grapevine.libp2p.pnet;

import io.grapevine.libp2p.peer.PeerId;
import java.util.List;
import java.util.Optional;

/**
 * The keys and members of a host's private network. Its methods are called from many threads for
 * each connection, and must return quickly.
 */
public interface PrivateNetwork {
  /** No private network: connections have no key, and every peer is admitted. */
  PrivateNetwork NONE = List::of;

  /**
   * Returns the accepted network keys, in the order in which a dial tries them. The list is empty
   * if the host is open to all, and must not switch between empty and non-empty while the host
   * runs.
   */
  List<PreSharedKey> keys();

  /**
   * Whether an authenticated peer may be connected with the given key. This is rechecked
   * periodically, and the connection is closed once it returns false.
   */
  default boolean admits(PeerId peer, PreSharedKey key) {
    return keys().contains(key);
  }

  /**
   * Whether gossip messages from this author are accepted, including those forwarded by other
   * peers.
   */
  default boolean isMember(PeerId peer) {
    return true;
  }

  /** Returns the exchange to run before {@link #admits} is checked. A host calls this only once. */
  default Optional<Greeting> greeting() {
    return Optional.empty();
  }
}
