package io.grapevine.libp2p.resources;

import java.net.Inet4Address;
import java.net.InetAddress;

/**
 * The unit to which per-source limits apply: a single IPv4 address, or an IPv6 /64 prefix, because
 * one customer usually controls at least a /64.
 */
public record SourceAddress(NetworkRange range) {
  /**
   * Returns the source that an address belongs to. The JDK represents IPv4-mapped IPv6 addresses as
   * IPv4.
   */
  public static SourceAddress of(InetAddress address) {
    return new SourceAddress(new NetworkRange(address, address instanceof Inet4Address ? 32 : 64));
  }

  /** Returns a plain IPv4 address, or an IPv6 prefix in CIDR notation. */
  @Override
  public String toString() {
    return range.toString().replace("/32", "");
  }
}
