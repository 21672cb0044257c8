package io.grapevine.libp2p.host;

import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * How this host reaches a peer or, in the host's own entry, how other peers reach it.
 *
 * @param relay the relaying peer, if the kind is RELAYED
 * @param detail a human-readable explanation
 */
public record Reachability(Kind kind, Optional<PeerId> relay, String detail) {
  /** Whether the peer is reached directly, through a relay, or not at all. */
  public enum Kind {
    DIRECT,
    RELAYED,
    UNREACHABLE
  }

  /**
   * Returns the reachability by peer. Omits peers that were never dialled, and the host itself
   * while its reachability is unknown.
   */
  static Map<PeerId, Reachability> of(HostContext host, OwnAddresses.Published own) {
    Map<PeerId, Reachability> all = new HashMap<>();
    for (PeerId peer : host.store().peers()) {
      String why = host.store().dialFailure(peer);
      if (!why.isEmpty()) {
        all.put(
            peer,
            new Reachability(
                Kind.UNREACHABLE, Optional.empty(), "The last dial failed: " + why + "."));
      }
    }
    for (PeerId peer : host.table().peers()) {
      host.table().usable(peer).ifPresent(link -> all.put(peer, of(link)));
    }
    ofSelf(host.table().all(), own).ifPresent(self -> all.put(host.self(), self));
    return all;
  }

  private static Reachability of(PeerLink link) {
    return switch (link.path()) {
      case DIRECT ->
          direct(
              link.connection().outbound()
                  ? "This machine dialled it at " + link.address() + "."
                  : "It dialled this machine from " + link.address() + ".");
      case PUNCHED ->
          direct("Both machines dialled simultaneously, through their NATs or firewalls.");
      case RELAYED ->
          new Reachability(
              Kind.RELAYED,
              link.relay(),
              "Neither machine could dial the other. The relay sees encrypted bytes only.");
    };
  }

  /**
   * Infers the host's own reachability. An inbound connection proves that the host is reachable,
   * whereas the addresses that peers observe are only a hint.
   */
  private static Optional<Reachability> ofSelf(List<PeerLink> links, OwnAddresses.Published own) {
    List<PeerLink> accepted =
        links.stream()
            .filter(link -> link.path() == ConnectionPath.DIRECT && !link.connection().outbound())
            .toList();
    if (accepted.stream().anyMatch(PeerLink::isPublic)) {
      return Optional.of(direct("Machines on the internet can connect to it."));
    }
    Optional<InetAddress> outer =
        links.stream()
            .filter(link -> !link.isRelayed() && link.isPublic())
            .flatMap(link -> link.observed().get().flatMap(Multiaddr::ip).stream())
            .filter(
                ip ->
                    own.addresses().stream()
                        .noneMatch(address -> address.ip().equals(Optional.of(ip))))
            .findFirst();
    if (outer.isPresent()) {
      Optional<PeerId> relay =
          own.withRelayed().stream()
              .flatMap(address -> Circuit.relayOf(address).stream())
              .findFirst();
      return Optional.of(
          new Reachability(
              relay.isPresent() ? Kind.RELAYED : Kind.UNREACHABLE,
              relay,
              "It is behind a NAT at %s with no known port forwarding."
                  .formatted(outer.get().getHostAddress())));
    }
    return accepted.isEmpty()
        ? Optional.empty()
        : Optional.of(direct("Machines on its local network can connect to it."));
  }

  private static Reachability direct(String detail) {
    return new Reachability(Kind.DIRECT, Optional.empty(), detail);
  }
}
