package io.grapevine.doctor;

import static java.util.Comparator.comparing;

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
 * Why this machine cannot dial another one.
 *
 * @param message the cause, as a sentence
 * @param advice what to do
 */
record Diagnosis(Cause cause, String message, String advice) {
  /** A machine that is off may look like any of the last four. */
  enum Cause {
    OPEN,
    STOPPED,
    FIREWALL,
    NO_ROUTE,
    NAT,
    ABSENT,
    SILENT
  }

  static final String FORWARD =
      "Forward the port on its router or container host, and set grapevine.network.announce there.";

  /**
   * Tries the addresses of a machine, which takes five seconds at most.
   *
   * @param addresses plain TCP, at least one
   */
  static Diagnosis of(String name, List<Multiaddr> addresses) {
    // Of addresses that fail alike, the first explains the failure.
    List<Multiaddr> nearFirst = addresses.stream().sorted(comparing(Diagnosis::isFar)).toList();
    List<Knock> knocks = PeerDoctor.atOnce(nearFirst, Knock::at);
    Knock best = Collections.min(knocks);
    Multiaddr address = nearFirst.get(knocks.indexOf(best));
    return switch (best) {
      case OPEN -> new Diagnosis(Cause.OPEN, "%s is open.".formatted(address), "");
      case REFUSED ->
          new Diagnosis(
              Cause.STOPPED,
              "No peer of %s listens at %s, or a firewall rejects it.".formatted(name, address),
              "Start the peer there. If it runs: " + firewall(name, address));
      case NO_ROUTE -> noRoute(name, addresses);
      case SILENT, ABSENT -> silent(name, address, best);
    };
  }

  private static Diagnosis silent(String name, Multiaddr address, Knock knock) {
    if (isFar(address)) {
      return new Diagnosis(
          Cause.NAT,
          "The address of %s, %s, is private and in another network: it is behind a NAT."
              .formatted(name, address),
          FORWARD + " Or add a member that both reach, such as a rented server.");
    }
    if (address.ip().filter(ip -> isOnLink(ip) && answersPing(ip)).isPresent()) {
      return new Diagnosis(
          Cause.FIREWALL,
          "The machine at %s answers a ping, and a firewall blocks the port.".formatted(address),
          firewall(name, address));
    }
    if (knock == Knock.ABSENT) {
      return new Diagnosis(
          Cause.ABSENT,
          "No machine is at %s: %s is off, has moved, or is behind another NAT."
              .formatted(address, name),
          "If it is on, run invite on a machine that this one can dial, and join here.");
    }
    return new Diagnosis(
        Cause.SILENT,
        "Nothing answers at %s: %s is off, behind a firewall, or has moved."
            .formatted(address, name),
        "If it is on and has that address: " + firewall(name, address));
  }

  private static Diagnosis noRoute(String name, List<Multiaddr> addresses) {
    long ipv4 = addresses.stream().filter(one -> one.toString().startsWith("/ip4/")).count();
    boolean isIpv4 = ipv4 > 0;
    if ((isIpv4 && ipv4 < addresses.size())
        || !hasLink(link -> link.inetAddresses().anyMatch(ip -> isRouted(ip, !isIpv4)))) {
      return new Diagnosis(
          Cause.NO_ROUTE,
          "This machine has no route to %s at %s.".formatted(name, addresses.getFirst()),
          "Connect this machine to a network from which that address is reached.");
    }
    return new Diagnosis(
        Cause.NO_ROUTE,
        "This machine has IPv%d only, and %s is known by IPv%d only."
            .formatted(isIpv4 ? 6 : 4, name, isIpv4 ? 4 : 6),
        "Give one of the two both kinds of address, or add a member that has both.");
  }

  static String firewall(String name, Multiaddr address) {
    return "Allow incoming TCP port %d in the firewall of %s, and outgoing at the other end."
        .formatted(address.tcpPort().orElse(0), name);
  }

  private static boolean isRouted(InetAddress ip, boolean isIpv4) {
    return ip instanceof Inet4Address == isIpv4
        && !ip.isLoopbackAddress()
        && !ip.isLinkLocalAddress();
  }

  /** Whether an address is private and in no subnet of this machine. VPNs use 100.64/10 so. */
  private static boolean isFar(Multiaddr address) {
    return address.ip().stream()
        .anyMatch(ip -> !AddressScope.isPublic(ip) && !isOnLink(ip) && ip.getAddress()[0] != 100);
  }

  static boolean isOnLink(InetAddress ip) {
    return hasLink(link -> ListenAddresses.isOnLink(link, ip));
  }

  private static boolean hasLink(Predicate<NetworkInterface> wanted) {
    try {
      return NetworkInterface.networkInterfaces().anyMatch(wanted);
    } catch (SocketException none) {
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
