package io.grapevine.libp2p.resources;

import java.net.Inet4Address;
import java.net.InetAddress;

/**
 * Where a connection comes from, as far as one owner of addresses goes: an IPv4 address, or the
 * first 64 bits of an IPv6 address, since a single customer has at least a network of this size.
 */
public record SourceAddress(NetworkRange range) {
  /** The source of an address. The JDK shows IPv4 addresses inside IPv6 ones as IPv4. */
  public static SourceAddress of(InetAddress address) {
    return new SourceAddress(new NetworkRange(address, address instanceof Inet4Address ? 32 : 64));
  }

  /** An IPv4 address, or an IPv6 network with its length. */
  @Override
  public String toString() {
    return range.toString().replace("/32", "");
  }
}
