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

/** Selects which local addresses to put in invitations, and which member addresses to store. */
final class MemberAddresses {
  /** Interface names of container bridges, whose addresses are the same on every machine. */
  private static final Pattern BRIDGE =
      Pattern.compile("(docker|br-|veth|virbr|podman|cni|lxc|lxd|flannel).*");

  private static final int MAX_STORED = 32;

  /**
   * Address limit per member, so that a member whose address changes often cannot evict other
   * members' addresses.
   */
  private static final int STORED_PER_MEMBER = 6;

  private MemberAddresses() {}

  /**
   * Returns a connected member's current addresses: those of its connections, followed by the
   * others that it advertises. An advertised address may be on a VPN, and keep working after both
   * machines have left the LAN.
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
   * Prepends a member's current addresses to the stored ones, and drops the oldest. Administrators'
   * addresses come first and are exempt from the overall limit.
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

  /**
   * Returns the dialed address of an outbound connection. For an inbound one, returns the peer's
   * advertised addresses that match the connection's IP address.
   */
  private static List<Multiaddr> places(Host host, ConnectionSnapshot connection) {
    if (connection.outbound()) {
      return List.of(connection.address());
    }
    return host.peerStore().addresses(connection.peer()).stream()
        .filter(claimed -> claimed.isPlainTcp() && claimed.ip().isPresent())
        .filter(claimed -> claimed.ip().equals(connection.address().ip()))
        .toList();
  }

  /** Returns the addresses that other machines may be able to reach, or all if none qualifies. */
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
      return false; // When in doubt, include the address.
    }
  }
}
