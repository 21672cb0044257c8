package io.grapevine.libp2p.multiformats;

import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/**
 * The multiaddr protocols that this stack can parse and format (multiformats/multiaddr,
 * protocols.csv). It dials only a few of them; the others appear in the addresses that other
 * implementations advertise. An address with any other protocol cannot be read, since the size of
 * its value is unknown.
 */
public enum MultiaddrProtocol {
  IP4(4, 4),
  TCP(6, 2),
  IP6(41, 16),
  IP6ZONE(42, MultiaddrProtocol.LENGTH_PREFIXED),
  DNS(53, MultiaddrProtocol.LENGTH_PREFIXED),
  DNS4(54, MultiaddrProtocol.LENGTH_PREFIXED),
  DNS6(55, MultiaddrProtocol.LENGTH_PREFIXED),
  DNSADDR(56, MultiaddrProtocol.LENGTH_PREFIXED),
  UDP(273, 2),
  WEBRTC_DIRECT(280, 0),
  WEBRTC(281, 0),
  P2P_CIRCUIT(290, 0),
  P2P(421, MultiaddrProtocol.LENGTH_PREFIXED),
  HTTPS(443, 0),
  TLS(448, 0),
  SNI(449, MultiaddrProtocol.LENGTH_PREFIXED),
  NOISE(454, 0),
  QUIC(460, 0),
  QUIC_V1(461, 0),
  WEBTRANSPORT(465, 0),
  WS(477, 0),
  WSS(478, 0),
  HTTP(480, 0);

  private static final int LENGTH_PREFIXED = -1;

  private final int code;
  private final String text;
  private final int valueBytes;

  MultiaddrProtocol(int code, int valueBytes) {
    this.code = code;
    this.text = name().toLowerCase(Locale.ROOT).replace('_', '-');
    this.valueBytes = valueBytes;
  }

  /** Number in the multicodec table. */
  public int code() {
    return code;
  }

  /** Name as it appears in addresses. */
  public String text() {
    return text;
  }

  /**
   * Returns the fixed size of the value in bytes, 0 if there is no value, or {@link
   * #LENGTH_PREFIXED} if the size varies.
   */
  int valueBytes() {
    return valueBytes;
  }

  static Optional<MultiaddrProtocol> ofCode(long code) {
    return Arrays.stream(values()).filter(protocol -> protocol.code == code).findFirst();
  }

  static Optional<MultiaddrProtocol> ofText(String text) {
    // "ipfs" is the legacy name of "p2p" and has the same code.
    String name = text.equals("ipfs") ? P2P.text : text;
    return Arrays.stream(values()).filter(protocol -> protocol.text.equals(name)).findFirst();
  }

  /**
   * Whether a resolved address is allowed for this protocol: dns4 only allows IPv4, and dns6 only
   * IPv6.
   */
  public boolean allows(InetAddress resolved) {
    return (this != DNS4 || resolved instanceof Inet4Address)
        && (this != DNS6 || resolved instanceof Inet6Address);
  }

  boolean isLengthPrefixed() {
    return valueBytes == LENGTH_PREFIXED;
  }
}
