package io.grapevine.network.membership;

import io.grapevine.libp2p.host.ConnectionPath;
import io.grapevine.libp2p.host.ConnectionSnapshot;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.multiformats.Multihash;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.resources.AddressScope;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Selects addresses: those of this peer for an invitation, and those of members to store. */
final class MemberAddresses {
  /** Bridges to containers have the same address on each machine. */
  private static final Pattern BRIDGE =
      Pattern.compile("(docker|br-|veth|virbr|podman|cni|lxc|lxd|flannel).*");

  private static final int MAX_STORED = 32;

  /** A member that moves often must not displace the others. */
  private static final int STORED_PER_MEMBER = 6;

  private MemberAddresses() {}

  /**
   * The current addresses of a connected member: first those of its connections, and then the
   * others that it states. One of those may be in a VPN, and still work after both have left the
   * LAN.
   */
  static List<Multiaddr> current(Host host, PeerId peer) {
    Stream<Multiaddr> met =
        host.connections().stream()
            .filter(
                connection ->
                    connection.peer().equals(peer) && connection.path() == ConnectionPath.DIRECT)
            .flatMap(connection -> places(host, connection).stream());
    List<Multiaddr> stated =
        AddressScope.of(host.addresses()).admitted(host.peerStore().addresses(peer));
    return Stream.concat(met, stated.stream().filter(Multiaddr::isPlainTcp)).toList();
  }

  /**
   * Puts a member's current addresses in front of the stored ones, and drops the oldest. Those of
   * administrators come first, and stay.
   */
  static List<Multiaddr> with(
      List<Multiaddr> stored, PeerId peer, List<Multiaddr> current, List<PeerId> administrators) {
    Multihash id = peer.toMultihash();
    Set<Multiaddr> all = new LinkedHashSet<>();
    current.forEach(place -> all.add(place.withPeer(id)));
    all.addAll(stored);
    all.stream()
        .filter(place -> place.equals(place.withPeer(id)))
        .skip(STORED_PER_MEMBER)
        .toList()
        .forEach(all::remove);
    Predicate<Multiaddr> stays =
        place -> PeerId.at(place).filter(administrators::contains).isPresent();
    return Stream.concat(
            all.stream().filter(stays), all.stream().filter(stays.negate()).limit(MAX_STORED))
        .toList();
  }

  /** The dialled address, or those that the other peer claims at the IP address that it has. */
  private static List<Multiaddr> places(Host host, ConnectionSnapshot connection) {
    if (connection.outbound()) {
      return List.of(connection.address());
    }
    return host.peerStore().addresses(connection.peer()).stream()
        .filter(claimed -> claimed.isPlainTcp() && claimed.ip().isPresent())
        .filter(claimed -> claimed.ip().equals(connection.address().ip()))
        .toList();
  }

  /** The addresses that other machines may reach; all of them if there is none. */
  static List<Multiaddr> reachable(List<Multiaddr> own) {
    List<Multiaddr> reachable = own.stream().filter(MemberAddresses::isReachable).toList();
    return reachable.isEmpty() ? own : reachable;
  }

  private static boolean isReachable(Multiaddr address) {
    return address.ip().map(ip -> !ip.isLoopbackAddress() && !isOfBridge(ip)).orElse(true);
  }

  private static boolean isOfBridge(InetAddress ip) {
    try {
      NetworkInterface link = NetworkInterface.getByInetAddress(ip);
      return link != null && BRIDGE.matcher(link.getName()).matches();
    } catch (SocketException unknown) {
      return false; // Better one address too many.
    }
  }
}
