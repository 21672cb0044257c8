package io.grapevine.membership;

import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Invites machines to the private network and removes them. */
public interface NetworkMembers {

  /** Whether this peer has a private network. */
  boolean isPrivate();

  /**
   * All members, including offline ones. If the network has no member list, these are the known
   * peers.
   */
  Set<PeerId> members();

  /**
   * False for a peer that has a shared key or secret, and so can neither be invited nor removed.
   */
  boolean needsInvitation(PeerId peer);

  /** How often each peer was removed, also one that is a member again. Empty without a list. */
  Map<PeerId, Integer> removalCounts();

  /** The administrators by seniority; empty if the network has no list of members. */
  List<PeerId> administrators();

  /** The administrator that made a peer a member, even if it was removed since. */
  Optional<PeerId> inviterOf(PeerId member);

  /**
   * An invitation for one machine, valid for a day, or for a pool. That of a pool can be made
   * again, and then has the current addresses.
   *
   * @throws MembershipException if the network has no list, or this peer is no administrator
   */
  Invitation invite(Rights rights) throws MembershipException;

  /**
   * The ids under which the pools are on the list. Their machines are among the {@link #members}
   * that this peer has met lately.
   */
  Set<PeerId> pools();

  /** What a member or a pool may do; empty for a stranger. Never waits. */
  Optional<Rights> rightsOf(PeerId peer);

  /**
   * Replaces the types of a member or a pool, and its right to children. No types make a machine a
   * full member.
   *
   * @throws MembershipException if this peer is no administrator, or the other one is, or is a
   *     machine of a pool
   */
  void setTypes(PeerId peer, List<WorkType> types, boolean mayReturnChildren)
      throws MembershipException;

  /**
   * Makes a member an administrator, unless it is one.
   *
   * @throws MembershipException if this peer is not the first administrator
   */
  void appoint(PeerId peer) throws MembershipException;

  /**
   * Removes a member: the others disconnect it within a second, or when they are back.
   *
   * @throws MembershipException if this peer is no administrator, or the member is a more senior
   *     one
   */
  void remove(PeerId peer) throws MembershipException;

  /**
   * Asks a connected administrator to remove this peer, and waits for the removal.
   *
   * @throws MembershipException if this peer is still a member
   */
  void leave() throws MembershipException;
}
