package io.grapevine.libp2p.host;

import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.resources.NetworkRange;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The addresses that a host announces: port 0 is replaced with the bound port, and a wildcard with
 * the interface addresses. In the JDK, both the IPv4 and the IPv6 wildcard listen on both address
 * families.
 */
public final class ListenAddresses {
  private ListenAddresses() {}

  /** Returns the addresses to announce for the given bound addresses, with loopback last. */
  public static List<Multiaddr> resolve(List<InetSocketAddress> bound) throws SocketException {
    Set<Multiaddr> resolved = new LinkedHashSet<>();
    for (InetSocketAddress address : bound) {
      if (address.getAddress().isAnyLocalAddress()) {
        for (InetAddress local : interfaceAddresses()) {
          if (local instanceof Inet4Address || !local.isLoopbackAddress()) {
            resolved.add(Multiaddr.ofTcp(local, address.getPort()));
          }
        }
      } else {
        resolved.add(Multiaddr.ofTcp(address.getAddress(), address.getPort()));
      }
    }
    return List.copyOf(resolved);
  }

  /**
   * Whether an address is in a subnet of an interface, meaning that it is reachable without a
   * router.
   */
  public static boolean isOnLink(NetworkInterface link, InetAddress ip) {
    return link.getInterfaceAddresses().stream()
        .anyMatch(
            own -> new NetworkRange(own.getAddress(), own.getNetworkPrefixLength()).contains(ip));
  }

  /**
   * Returns the addresses of all interfaces that are up, with IPv4 first and loopback last.
   * Link-local addresses are omitted, because they require a zone id.
   */
  static List<InetAddress> interfaceAddresses() throws SocketException {
    List<InetAddress> addresses = new ArrayList<>();
    for (NetworkInterface nic : NetworkInterface.networkInterfaces().toList()) {
      if (nic.isUp()) {
        nic.inetAddresses()
            .filter(address -> !address.isLinkLocalAddress())
            .forEach(addresses::add);
      }
    }
    addresses.sort(
        Comparator.comparing(InetAddress::isLoopbackAddress)
            .thenComparing(Inet6Address.class::isInstance));
    return addresses;
  }
}
