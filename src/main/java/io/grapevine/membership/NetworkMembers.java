package io.grapevine.membership;

import io.grapevine.libp2p.peer.PeerId;
import java.util.Set;

/** Invites machines to the private network and removes them. */
public interface NetworkMembers {
  /** Whether this peer has a private network. */
  boolean isPrivate();

  /**
   * An invitation for any number of machines, valid until a machine is removed.
   *
   * @throws MembershipException if this peer has no private network
   */
  Invitation invite() throws MembershipException;

  /**
   * Removes a peer: all others get a new key within seconds, or when they are back.
   *
   * @throws MembershipException if the key cannot be changed from here
   */
  void remove(PeerId peer) throws MembershipException;

  /** Peers that were removed and have not come back by a new invitation. */
  Set<PeerId> removed();
}
