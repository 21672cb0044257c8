package io.grapevine.libp2p.multiformats;

import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/** Validates the values of multiaddr components and converts them between strings and bytes. */
final class MultiaddrValue {

  private static final int MAX_PORT = 65_535;
  private static final Pattern PORT = Pattern.compile("[0-9]{1,5}");

  /**
   * Visible ASCII without a slash: enough for DNS (IDNs are encoded as A-labels) and safe in a log.
   */
  private static final Pattern NAME = Pattern.compile("[!-.0-~]{1,253}");

  private MultiaddrValue() {}

  static byte[] parse(MultiaddrProtocol protocol, String text) throws MalformedException {
    return switch (protocol) {
      case IP4 -> IpText.parse4(text);
      case IP6 -> IpText.parse6(text);
      case TCP, UDP -> parsePort(text);
      case DNS, DNS4, DNS6, DNSADDR, IP6ZONE, SNI ->
          requireName(protocol, text).getBytes(StandardCharsets.US_ASCII);
      case P2P -> PeerIdText.parse(text).encode();
      default -> throw new MalformedException(protocol.text() + " takes no value");
    };
  }

  /** Validates a value and returns its string form. */
  static String print(MultiaddrProtocol protocol, byte[] value) throws MalformedException {
    return switch (protocol) {
      case IP4 -> IpText.print4(value);
      case IP6 -> IpText.print6(value);
      case TCP, UDP -> Integer.toString((value[0] & 0xff) << 8 | (value[1] & 0xff));
      case DNS, DNS4, DNS6, DNSADDR, IP6ZONE, SNI ->
          requireName(protocol, new String(value, StandardCharsets.ISO_8859_1));
      case P2P -> PeerIdText.print(Multihash.decode(value));
      default -> "";
    };
  }

  private static byte[] parsePort(String text) throws MalformedException {
    int port = PORT.matcher(text).matches() ? Integer.parseInt(text) : MAX_PORT + 1;
    if (port > MAX_PORT) {
      throw new MalformedException("port is not a number from 0 to " + MAX_PORT);
    }
    return new byte[] {(byte) (port >> 8), (byte) port};
  }

  private static String requireName(MultiaddrProtocol protocol, String name)
      throws MalformedException {
    if (!NAME.matcher(name).matches()) {
      throw new MalformedException(
          protocol.text() + " name is not 1 to 253 visible ASCII characters without a slash");
    }
    return name;
  }
}
