package io.grapevine.network.membership;

import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.membership.MemberList;
import io.grapevine.membership.Rights;
import io.grapevine.membership.Statement;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of a peer's network keys, member list, invitations and addresses.
 *
 * @param keys the network keys, with the preferred key first
 * @param invitations the open invitations of this peer, keyed by the digest of their secret
 * @param addresses the addresses of members to dial at startup, including peer ids
 * @param own the addresses that this peer had when it was last connected to a member
 * @param inviter the inviter's addresses, exactly as given in the invitation that this peer used
 * @param poolProof the statement that proves this peer's membership in a pool, or null if it is not
 *     a machine of a pool
 */
record NetworkState(
    List<PreSharedKey> keys,
    MemberList list,
    Map<Digest, OpenInvitation> invitations,
    List<Multiaddr> addresses,
    List<Multiaddr> own,
    List<Multiaddr> inviter,
    @Nullable Statement poolProof) {

  record OpenInvitation(Instant expiresAt, Rights rights) {}

  static NetworkState of(List<PreSharedKey> keys, MemberList list) {
    return new NetworkState(keys, list, Map.of(), List.of(), List.of(), List.of(), null);
  }

  NetworkState withList(MemberList next) {
    return new NetworkState(keys, next, invitations, addresses, own, inviter, poolProof);
  }

  NetworkState withInvitations(Map<Digest, OpenInvitation> next) {
    return new NetworkState(keys, list, Map.copyOf(next), addresses, own, inviter, poolProof);
  }

  NetworkState withAddresses(List<Multiaddr> next, List<Multiaddr> nextOwn) {
    return new NetworkState(keys, list, invitations, next, nextOwn, inviter, poolProof);
  }

  NetworkState joined(List<Multiaddr> at, @Nullable Statement proof) {
    return new NetworkState(keys, list, invitations, addresses, List.of(), at, proof);
  }

  /**
   * Returns the id under which this peer is listed: its pool's id if it has one, otherwise its own.
   */
  PeerId entryOf(PeerId self) {
    try {
      return poolProof == null ? self : list.poolOf(self, List.of(poolProof)).orElse(self);
    } catch (MalformedException damaged) {
      return self;
    }
  }
}
