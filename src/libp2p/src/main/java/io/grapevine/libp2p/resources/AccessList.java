package io.grapevine.libp2p.resources;

import io.grapevine.libp2p.peer.PeerId;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;

/**
 * Controls which peers and addresses may connect or be dialled. Deny rules take precedence, and an
 * empty allow list allows everything. Both the peer and its address must be allowed.
 *
 * @param allowedPeers the only peers that are allowed, or empty to allow all
 * @param deniedPeers the peers that are never allowed
 * @param allowedNetworks the only address ranges that are allowed, or empty to allow all
 * @param deniedNetworks the address ranges that are never allowed
 */
public record AccessList(
    Set<PeerId> allowedPeers,
    Set<PeerId> deniedPeers,
    List<NetworkRange> allowedNetworks,
    List<NetworkRange> deniedNetworks) {
  /** Allows everything. */
  public static final AccessList ALL = new AccessList(Set.of(), Set.of(), List.of(), List.of());

  public AccessList {
    allowedPeers = Set.copyOf(allowedPeers);
    deniedPeers = Set.copyOf(deniedPeers);
    allowedNetworks = List.copyOf(allowedNetworks);
    deniedNetworks = List.copyOf(deniedNetworks);
  }

  public boolean allows(PeerId peer) {
    return !deniedPeers.contains(peer) && (allowedPeers.isEmpty() || allowedPeers.contains(peer));
  }

  public boolean allows(InetAddress address) {
    return !isIn(deniedNetworks, address)
        && (allowedNetworks.isEmpty() || isIn(allowedNetworks, address));
  }

  /** Whether the list has any allow or deny rules for addresses. */
  public boolean hasAddressRules() {
    return !allowedNetworks.isEmpty() || !deniedNetworks.isEmpty();
  }

  private static boolean isIn(List<NetworkRange> ranges, InetAddress address) {
    return ranges.stream().anyMatch(range -> range.contains(address));
  }
}
