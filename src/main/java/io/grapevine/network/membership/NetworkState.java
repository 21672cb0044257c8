package io.grapevine.network.membership;

import io.grapevine.job.Digest;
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
 * @param changes null unless the network is of an earlier version and still waits for its list
 * @param invitations the end of each invitation of this peer, by the digest of its secret
 * @param addresses of members to dial at a start, with their ids
 * @param own the addresses that this peer had when it last met a member
 */
record NetworkState(
    List<PreSharedKey> keys,
    @Nullable MemberList list,
    @Nullable KeyChanges changes,
    Map<Digest, Instant> invitations,
    List<Multiaddr> addresses,
    List<Multiaddr> own) {

  static NetworkState of(List<PreSharedKey> keys) {
    return new NetworkState(keys, null, null, Map.of(), List.of(), List.of());
  }

  /** Whether the network has a list of members, or can get one. */
  boolean isListed() {
    return list != null || changes != null;
  }

  boolean admits(PeerId peer, PreSharedKey key) {
    if (list != null) {
      return list.members().contains(peer);
    }
    return changes == null || changes.admits(peer, key);
  }

  NetworkState withList(MemberList next) {
    return new NetworkState(keys, next, null, invitations, addresses, own);
  }

  NetworkState withInvitations(Map<Digest, Instant> next) {
    return new NetworkState(keys, list, changes, Map.copyOf(next), addresses, own);
  }

  NetworkState withAddresses(List<Multiaddr> next, List<Multiaddr> nextOwn) {
    return new NetworkState(keys, list, changes, invitations, next, nextOwn);
  }
}
