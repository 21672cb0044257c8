package io.grapevine.libp2p.pnet;

import io.grapevine.libp2p.peer.PeerId;
import java.util.List;
import java.util.Optional;

/**
 * The keys and members of a host's private network. It is called on many threads for each
 * connection and must be quick.
 */
public interface PrivateNetwork {
  /** No private network: connections have no key, and every peer is admitted. */
  PrivateNetwork NONE = List::of;

  /**
   * The keys with which a connection may begin. A dial tries them in this order. Empty if the host
   * is open to all; that must not change while it runs.
   */
  List<PreSharedKey> keys();

  /**
   * Whether a peer that has proven its identity may be connected by means of a key. Asked again
   * from time to time; a connection for which the answer is no is closed.
   */
  default boolean admits(PeerId peer, PreSharedKey key) {
    return keys().contains(key);
  }

  /** Whether messages of this author count when other peers pass them on. */
  default boolean isMember(PeerId peer) {
    return true;
  }

  /** The exchange before {@link #admits} is asked; a host reads this once. */
  default Optional<Greeting> greeting() {
    return Optional.empty();
  }
}
