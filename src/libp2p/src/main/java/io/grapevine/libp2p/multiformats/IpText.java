package io.grapevine.libp2p.multiformats;

import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.StringJoiner;
import java.util.regex.Pattern;

/**
 * Parses and formats literal IP addresses without any DNS lookup: strict dotted quads for IPv4, and
 * RFC 5952 notation for IPv6.
 */
final class IpText {

  /** Leading zeros are rejected, because some parsers treat them as octal and others as decimal. */
  private static final String OCTET = "(?:25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])";

  private static final String QUAD = "(?:" + OCTET + "\\.){3}" + OCTET;
  private static final Pattern IP4 = Pattern.compile(QUAD);
  private static final Pattern IP6 =
      Pattern.compile("[0-9a-fA-F:]{1,39}:(?:[0-9a-fA-F]{0,4}|" + QUAD + ")");
  private static final byte[] IP4_MAPPED = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, -1, -1};

  private IpText() {}

  static byte[] parse4(String text) throws MalformedException {
    if (!IP4.matcher(text).matches()) {
      throw new MalformedException("IPv4 address is not four numbers from 0 to 255");
    }
    return Inet4Address.ofLiteral(text).getAddress();
  }

  static byte[] parse6(String text) throws MalformedException {
    if (!IP6.matcher(text).matches()) {
      throw new MalformedException("not an IPv6 address");
    }
    try {
      InetAddress address = Inet6Address.ofLiteral(text);
      return address instanceof Inet4Address mapped
          ? ByteBuffer.allocate(16).put(IP4_MAPPED).put(mapped.getAddress()).array()
          : address.getAddress();
    } catch (IllegalArgumentException e) {
      throw new MalformedException("not an IPv6 address", e);
    }
  }

  static String print4(byte[] address) {
    StringJoiner text = new StringJoiner(".");
    for (byte part : address) {
      text.add(Integer.toString(part & 0xff));
    }
    return text.toString();
  }

  static String print6(byte[] address) {
    if (Arrays.equals(address, 0, IP4_MAPPED.length, IP4_MAPPED, 0, IP4_MAPPED.length)) {
      return "::ffff:" + print4(Arrays.copyOfRange(address, IP4_MAPPED.length, address.length));
    }
    int[] groups = new int[8];
    for (int i = 0; i < 8; i++) {
      groups[i] = (address[2 * i] & 0xff) << 8 | (address[2 * i + 1] & 0xff);
    }
    int start = 0;
    int length = 1;
    for (int i = 0; i < 8; i++) {
      int run = zerosFrom(groups, i);
      if (run > length) {
        start = i;
        length = run;
      }
    }
    return length == 1
        ? join(groups, 0, 8)
        : join(groups, 0, start) + "::" + join(groups, start + length, 8);
  }

  private static int zerosFrom(int[] groups, int start) {
    int end = start;
    while (end < groups.length && groups[end] == 0) {
      end++;
    }
    return end - start;
  }

  private static String join(int[] groups, int from, int to) {
    StringJoiner text = new StringJoiner(":");
    for (int i = from; i < to; i++) {
      text.add(Integer.toHexString(groups[i]));
    }
    return text.toString();
  }
}
