package io.grapevine.libp2p.discovery;

import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.multiformats.MultiaddrProtocol;
import io.grapevine.libp2p.peer.PeerId;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A configured bootstrap address. A literal IP address yields one candidate. A DNS name yields a
 * candidate for each address that it resolves to (as with a headless service), or a single
 * candidate if the multiaddr ends in a peer id.
 *
 * <p>{@code /dnsaddr/NAME} expands to the addresses in the TXT records of {@code _dnsaddr.NAME}
 * (libp2p specification "addressing", DNSADDR). A record may refer to another name. If the address
 * ends in a peer id, only records with that peer id are used.
 */
record BootstrapAddress(Multiaddr address) {
  /** Maximum number of addresses used per DNS name. */
  static final int MAX_RESOLVED = 256;

  /** Maximum number of TXT lookups for one {@code /dnsaddr} address. */
  private static final int MAX_LOOKUPS = 8;

  private static final int MAX_TEXT = 1024;

  static boolean isDnsAddr(Multiaddr address) {
    return address.components().getFirst().protocol() == MultiaddrProtocol.DNSADDR;
  }

  /** Returns the current candidates for this address, querying the resolver if it is a DNS name. */
  List<DialCandidate> candidates(DnsResolver resolver) throws UnknownHostException {
    if (address.ip().isPresent()) {
      return List.of(DialCandidate.ofAddress(address, Source.BOOTSTRAP));
    }
    List<Multiaddr> places = isDnsAddr(address) ? resolveTexts(resolver) : resolve(resolver);
    Optional<PeerId> peer = PeerId.at(address);
    if (peer.isPresent() && !isDnsAddr(address)) {
      return List.of(DialCandidate.ofPeer(peer.get(), places, Source.BOOTSTRAP));
    }
    return places.stream().map(place -> DialCandidate.ofAddress(place, Source.DNS)).toList();
  }

  private List<Multiaddr> resolve(DnsResolver resolver) throws UnknownHostException {
    MultiaddrProtocol family = address.components().getFirst().protocol();
    int port = address.tcpPort().orElseThrow();
    return resolver.resolve(address.host().orElseThrow()).stream()
        .filter(family::allows)
        .limit(MAX_RESOLVED)
        .map(ip -> Multiaddr.ofTcp(ip, port))
        .toList();
  }

  /** Returns the dialable addresses in the TXT records, following references to other names. */
  List<Multiaddr> resolveTexts(DnsResolver resolver) throws UnknownHostException {
    List<Multiaddr> found = new ArrayList<>();
    List<Multiaddr> names = new ArrayList<>(List.of(address));
    for (int i = 0; i < names.size() && i < MAX_LOOKUPS; i++) {
      for (String text : resolver.texts("_dnsaddr." + names.get(i).host().orElseThrow())) {
        Optional<Multiaddr> place =
            text.length() > MAX_TEXT ? Optional.empty() : MdnsRecord.address(text);
        if (place.isEmpty() || !hasSamePeer(names.get(i), place.get())) {
          continue;
        }
        boolean isName = isDnsAddr(place.get());
        if (isName && !names.contains(place.get())) {
          names.add(place.get());
        } else if (place.get().isPlainTcp()
            && found.size() < MAX_RESOLVED
            && !found.contains(place.get())) {
          found.add(place.get());
        }
      }
    }
    return found;
  }

  private static boolean hasSamePeer(Multiaddr wanted, Multiaddr record) {
    return wanted.peer().isEmpty() || wanted.peer().equals(record.peer());
  }
}
