package io.grapevine.network.membership;

import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.membership.MemberList;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a peer knows of its network.
 *
 * @param keys the preferred one first; none if the network is open
 * @param list null if the key alone makes a member
 * @param invitations those of this peer, by the digest of its secret
 * @param addresses of members to dial at a start, with their ids
 * @param own the addresses that this peer had when it last met a member
 * @param owner if this peer joined as a further machine of one person, that person's first machine
 */
record NetworkState(
    List<PreSharedKey> keys,
    @Nullable MemberList list,
    Map<Digest, OpenInvitation> invitations,
    List<Multiaddr> addresses,
    List<Multiaddr> own,
    @Nullable PeerId owner) {

  /** The inviter's record decides what an invitation is for, since its holder can edit the line. */
  record OpenInvitation(Instant end, boolean isForOwnMachine) {}

  static NetworkState of(List<PreSharedKey> keys) {
    return new NetworkState(keys, null, Map.of(), List.of(), List.of(), null);
  }

  /** Whether the network has a list of members. That never changes while a peer runs. */
  boolean isListed() {
    return list != null;
  }

  NetworkState withList(MemberList next) {
    return new NetworkState(keys, next, invitations, addresses, own, owner);
  }

  NetworkState withInvitations(Map<Digest, OpenInvitation> next) {
    return new NetworkState(keys, list, Map.copyOf(next), addresses, own, owner);
  }

  NetworkState withAddresses(List<Multiaddr> next, List<Multiaddr> nextOwn) {
    return new NetworkState(keys, list, invitations, next, nextOwn, owner);
  }

  NetworkState withOwner(@Nullable PeerId next) {
    return new NetworkState(keys, list, invitations, addresses, own, next);
  }
}
