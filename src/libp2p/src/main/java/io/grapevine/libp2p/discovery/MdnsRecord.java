package io.grapevine.libp2p.discovery;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import java.io.ByteArrayOutputStream;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The TXT record of an mDNS announcement. Each attribute consists of a length byte and up to 255
 * bytes of text. Attributes that begin with {@code dnsaddr=} contain an address that ends in a peer
 * id (libp2p specification "mDNS", revision 2; RFC 6763, section 6).
 *
 * <p>Any machine on the link can announce anything. Therefore only literal IP addresses are
 * accepted, so that an announcement cannot trigger DNS lookups, and loopback addresses are accepted
 * only on the loopback interface.
 */
final class MdnsRecord {
  /** Maximum number of addresses written to or read from one record, including invalid ones. */
  static final int MAX_ADDRESSES = 16;

  /** Maximum record size in bytes. Larger records are ignored. */
  static final int MAX_BYTES = 8 * 1024;

  private static final String KEY = "dnsaddr=";
  private static final int MAX_ATTRIBUTE = 255;

  private MdnsRecord() {}

  /**
   * Returns this host's addresses that other machines on the link can dial, with the peer id
   * appended.
   */
  static List<Multiaddr> reachable(List<Multiaddr> own, InetAddress link, PeerId self) {
    return own.stream()
        .filter(Multiaddr::isPlainTcp)
        .filter(
            address ->
                address.ip().filter(ip -> ip.isAnyLocalAddress() || ip.equals(link)).isPresent())
        .map(address -> Multiaddr.ofTcp(link, address.tcpPort().orElseThrow()))
        .map(address -> address.withPeer(self.toMultihash()))
        .distinct()
        .toList();
  }

  /** Encodes the addresses as a TXT record, skipping any that are too long for an attribute. */
  static byte[] encode(List<Multiaddr> addresses) {
    ByteArrayOutputStream record = new ByteArrayOutputStream();
    addresses.stream()
        .map(address -> (KEY + address).getBytes(UTF_8))
        .filter(attribute -> attribute.length <= MAX_ATTRIBUTE)
        .limit(MAX_ADDRESSES)
        .forEach(
            attribute -> {
              record.write(attribute.length);
              record.writeBytes(attribute);
            });
    return record.toByteArray();
  }

  /** Returns the addresses in a record, ignoring all other attributes. */
  static List<Multiaddr> decode(byte[] record) {
    List<Multiaddr> addresses = new ArrayList<>();
    if (record.length > MAX_BYTES) {
      return addresses;
    }
    int position = 0;
    int claimed = 0;
    while (position < record.length && claimed < MAX_ADDRESSES) {
      int length = Byte.toUnsignedInt(record[position]);
      int begin = position + 1;
      position = begin + length;
      if (position <= record.length) {
        String attribute = new String(record, begin, length, UTF_8);
        if (attribute.startsWith(KEY)) {
          claimed++;
          address(attribute).ifPresent(addresses::add);
        }
      }
    }
    return addresses;
  }

  /**
   * Parses the address in an attribute. Returns empty if it is missing, malformed or uses an
   * unknown protocol.
   */
  static Optional<Multiaddr> address(String attribute) {
    try {
      return attribute.startsWith(KEY)
          ? Optional.of(Multiaddr.parse(attribute.substring(KEY.length())))
          : Optional.empty();
    } catch (MalformedException e) {
      return Optional.empty();
    }
  }

  /** Returns the peers listed in a record that was received on the given link. */
  static List<DialCandidate> candidates(byte[] record, InetAddress link) {
    Map<PeerId, List<Multiaddr>> found = new LinkedHashMap<>();
    for (Multiaddr address : decode(record)) {
      Optional<PeerId> peer = PeerId.at(address);
      if (peer.isPresent() && isUsable(address, link)) {
        found.computeIfAbsent(peer.get(), _ -> new ArrayList<>()).add(address.withoutPeer());
      }
    }
    List<DialCandidate> candidates = new ArrayList<>();
    found.forEach((id, places) -> candidates.add(DialCandidate.ofPeer(id, places, Source.MDNS)));
    return candidates;
  }

  private static boolean isUsable(Multiaddr address, InetAddress link) {
    return address.isPlainTcp()
        && address
            .ip()
            .filter(ip -> !ip.isAnyLocalAddress() && !ip.isMulticastAddress())
            .filter(ip -> !ip.isLoopbackAddress() || link.isLoopbackAddress())
            .isPresent();
  }
}
