package io.grapevine.membership;

import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Invites machines to the private network and removes them. */
public interface NetworkMembers {

  /** Whether this peer belongs to a private network. */
  boolean isPrivate();

  /**
   * All members, including offline ones. If the network has no member list, these are the known
   * peers.
   */
  Set<PeerId> members();

  /**
   * Whether the peer joins by invitation. False for a peer that uses a shared key or secret, which
   * can be neither invited nor removed.
   */
  boolean needsInvitation(PeerId peer);

  /**
   * Returns how many times each peer has been removed, including peers that were readmitted. Empty
   * if the network has no member list.
   */
  Map<PeerId, Integer> removalCounts();

  /** The administrators by seniority; empty if the network has no list of members. */
  List<PeerId> administrators();

  /**
   * Returns the administrator that admitted a member, even if that administrator has since been
   * removed.
   */
  Optional<PeerId> inviterOf(PeerId member);

  /**
   * Creates an invitation for a single machine, which is valid for a day, or for a pool. A pool's
   * invitation can be created again to include the current addresses.
   *
   * @throws MembershipException if the network has no member list, or this peer is not an
   *     administrator
   */
  Invitation invite(Rights rights) throws MembershipException;

  /**
   * Returns the ids of the pools in the member list. A pool's machines appear in {@link #members}
   * only if this peer has seen them recently.
   */
  Set<PeerId> pools();

  /** Returns the rights of a member or pool; empty for a non-member. Never blocks. */
  Optional<Rights> rightsOf(PeerId peer);

  /**
   * Sets the work types that a member or pool may run, and whether it may return child jobs. An
   * empty list of types makes a machine a full member.
   *
   * @throws MembershipException if this peer is not an administrator, or the given peer is an
   *     administrator or belongs to a pool
   */
  void setTypes(PeerId peer, List<WorkType> types, boolean mayReturnChildren)
      throws MembershipException;

  /**
   * Makes a member an administrator. Does nothing if it already is one.
   *
   * @throws MembershipException if this peer is not the first administrator
   */
  void appoint(PeerId peer) throws MembershipException;

  /**
   * Removes a member. Other peers disconnect from it within a second, or as soon as they are online
   * again.
   *
   * @throws MembershipException if this peer is not an administrator, or the member is a more
   *     senior administrator
   */
  void remove(PeerId peer) throws MembershipException;
}
