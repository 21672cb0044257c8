package io.grapevine.doctor;

import static java.util.Comparator.comparing;
import static java.util.stream.Collectors.joining;

import io.grapevine.libp2p.host.ListenAddresses;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.resources.AddressScope;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;

/**
 * The diagnosis of a connection attempt to another machine. A timeout cannot distinguish a machine
 * that is off from one that has changed its address or is behind a firewall or NAT, so the messages
 * do not guess between these cases.
 *
 * @param message the observation, as a sentence
 * @param advice what to do
 */
public record Diagnosis(Cause cause, String message, String advice) {
  /**
   * The observed cause. A machine that is off may appear as {@code NO_ROUTE}, {@code OTHER_SUBNET}
   * or {@code SILENT}.
   */
  public enum Cause {
    OPEN,
    STOPPED,
    FIREWALL,
    NO_ROUTE,
    /** No response from private addresses that are outside this machine's subnets. */
    OTHER_SUBNET,
    SILENT
  }

  /**
   * Probes a machine's addresses, which takes at most five seconds.
   *
   * @param addresses at least one plain TCP address
   */
  public static Diagnosis of(String name, List<Multiaddr> addresses) {
    // Among addresses that fail in the same way, prefer one in a local subnet, which is the most
    // informative.
    List<Multiaddr> nearFirst = addresses.stream().sorted(comparing(Diagnosis::isFar)).toList();
    List<PortState> states = Probes.inParallel(nearFirst, PortState::probe);
    PortState best = Collections.min(states);
    Multiaddr address = nearFirst.get(states.indexOf(best));
    return switch (best) {
      case OPEN -> new Diagnosis(Cause.OPEN, "%s is open.".formatted(text(address)), "");
      case REFUSED ->
          new Diagnosis(
              Cause.STOPPED,
              "The connection to %s at %s was refused.".formatted(name, text(address)),
              "Start the peer there. If it is already running, check that no firewall rejects that"
                  + " port.");
      case NO_ROUTE -> noRoute(name, addresses);
      case SILENT -> silent(name, address, addresses);
    };
  }

  private static Diagnosis silent(String name, Multiaddr nearest, List<Multiaddr> all) {
    if (nearest.ip().filter(ip -> isOnLink(ip) && answersPing(ip)).isPresent()) {
      return new Diagnosis(
          Cause.FIREWALL,
          "The machine at %s answers a ping, but a firewall blocks the port."
              .formatted(text(nearest)),
          firewall(name, nearest));
    }
    if (!hasLink(
        link -> isUp(link) && link.inetAddresses().anyMatch(ip -> !ip.isLoopbackAddress()))) {
      return new Diagnosis(
          Cause.NO_ROUTE, "This machine has no network connection.", "Check its cable or Wi-Fi.");
    }
    String tried = all.stream().map(Diagnosis::text).distinct().collect(joining(" or "));
    return new Diagnosis(
        isFar(nearest) ? Cause.OTHER_SUBNET : Cause.SILENT,
        "Nothing answers at %s, where %s was last seen.".formatted(tried, name),
        ("If that machine is on and still has that address, check that firewalls allow TCP port %s,"
                + " incoming there and outgoing here. If the two machines are in separate private"
                + " networks, connect them through a VPN or a forwarded port.")
            .formatted(nearest.tcpPort().orElse(0)));
  }

  /** Formats an address as host and port, such as 192.168.1.10:4001. */
  public static String text(Multiaddr address) {
    String host = address.host().orElse("");
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + address.tcpPort().orElse(0);
  }

  private static Diagnosis noRoute(String name, List<Multiaddr> addresses) {
    long ipv4 = addresses.stream().filter(one -> one.toString().startsWith("/ip4/")).count();
    boolean isIpv4 = ipv4 > 0;
    if ((isIpv4 && ipv4 < addresses.size())
        || !hasLink(link -> link.inetAddresses().anyMatch(ip -> isRouted(ip, !isIpv4)))) {
      return new Diagnosis(
          Cause.NO_ROUTE,
          "This machine has no route to %s at %s.".formatted(name, text(addresses.getFirst())),
          "Connect this machine to a network from which that address is reachable.");
    }
    return new Diagnosis(
        Cause.NO_ROUTE,
        "This machine has IPv%s only, and %s has only IPv%s addresses."
            .formatted(isIpv4 ? 6 : 4, name, isIpv4 ? 4 : 6),
        "Enable both IPv4 and IPv6 on one of the two machines, or add a member that has both.");
  }

  public static String firewall(String name, Multiaddr address) {
    return "Allow incoming TCP port %s in the firewall of %s, and outgoing connections on the other machine."
        .formatted(address.tcpPort().orElse(0), name);
  }

  private static boolean isRouted(InetAddress ip, boolean isIpv4) {
    return ip instanceof Inet4Address == isIpv4
        && !ip.isLoopbackAddress()
        && !ip.isLinkLocalAddress();
  }

  /**
   * Whether an address is private and outside this machine's subnets. 100.64/10 is excluded,
   * because VPNs route it without a local subnet.
   */
  private static boolean isFar(Multiaddr address) {
    return address.ip().stream()
        .anyMatch(ip -> !AddressScope.isPublic(ip) && !isOnLink(ip) && ip.getAddress()[0] != 100);
  }

  public static boolean isOnLink(InetAddress ip) {
    return hasLink(link -> ListenAddresses.isOnLink(link, ip));
  }

  private static boolean hasLink(Predicate<NetworkInterface> wanted) {
    try {
      return NetworkInterface.networkInterfaces().anyMatch(wanted);
    } catch (SocketException none) {
      return false;
    }
  }

  private static boolean isUp(NetworkInterface link) {
    try {
      return link.isUp();
    } catch (SocketException gone) {
      return false;
    }
  }

  private static boolean answersPing(InetAddress ip) {
    try {
      return ip.isReachable(1_000);
    } catch (IOException unreachable) {
      return false;
    }
  }
}
