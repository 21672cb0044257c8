package io.grapevine.libp2p.resources;

import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;

/**
 * A range of IP addresses that share a prefix (RFC 4632, RFC 4291), such as 10.0.0.0/8 or fd00::/8.
 * IPv4 addresses inside IPv6 ones (::ffff:0:0/96) count as IPv4.
 *
 * @param first the first address of the range; host bits are cleared
 * @param bits the length of the prefix
 */
public record NetworkRange(InetAddress first, int bits) {
  private static final int MAPPED_BITS = 96;

  public NetworkRange {
    first = address(masked(first.getAddress(), bits));
  }

  /** Converts a mapped address to IPv4, which Java's resolver does not do for an AAAA record. */
  private static InetAddress address(byte[] bytes) {
    try {
      return InetAddress.getByAddress(bytes);
    } catch (UnknownHostException e) {
      throw new IllegalStateException("an IP address must have 4 or 16 bytes", e);
    }
  }

  /** Parses a hard-coded range, and throws an unchecked exception if it is invalid. */
  public static NetworkRange of(String text) {
    try {
      return parse(text);
    } catch (MalformedException e) {
      throw new IllegalArgumentException(e);
    }
  }

  /**
   * Parses an IP address or a range in CIDR notation.
   *
   * @throws MalformedException if the string is invalid, or has host bits set
   */
  public static NetworkRange parse(String text) throws MalformedException {
    int slash = text.indexOf('/');
    String address = slash < 0 ? text : text.substring(0, slash);
    boolean ip6 = address.indexOf(':') >= 0;
    InetAddress ip =
        Multiaddr.parse((ip6 ? "/ip6/" : "/ip4/") + address + "/tcp/1").ip().orElseThrow();
    byte[] bytes = ip.getAddress();
    int bits = slash < 0 ? bytes.length * 8 : prefix(text.substring(slash + 1));
    if (slash >= 0 && ip6 && ip instanceof Inet4Address) {
      bits -= MAPPED_BITS;
    }
    if (bits < 0 || bits > bytes.length * 8) {
      throw new MalformedException("the prefix length is out of range: " + text);
    }
    NetworkRange range = new NetworkRange(ip, bits);
    if (!range.first.equals(ip)) {
      throw new MalformedException(
          "%s has host bits set; the enclosing range is %s".formatted(text, range));
    }
    return range;
  }

  private static int prefix(String text) throws MalformedException {
    if (!text.matches("[0-9]{1,3}")) {
      throw new MalformedException("the prefix length is not a number: " + text);
    }
    return Integer.parseInt(text);
  }

  private static byte[] masked(byte[] address, int bits) {
    byte[] result = new byte[address.length];
    for (int i = 0; i < address.length; i++) {
      int kept = Math.clamp(bits - 8L * i, 0, 8);
      result[i] = (byte) (address[i] & (0xff00 >> kept));
    }
    return result;
  }

  /** Whether the address is in this range. */
  public boolean contains(InetAddress address) {
    byte[] bytes = address(address.getAddress()).getAddress();
    return Arrays.equals(masked(bytes, bits), first.getAddress());
  }

  /** Returns the range in CIDR notation. */
  @Override
  public String toString() {
    return first.getHostAddress() + "/" + bits;
  }
}
