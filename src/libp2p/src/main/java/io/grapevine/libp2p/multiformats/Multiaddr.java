package io.grapevine.libp2p.multiformats;

import java.io.ByteArrayOutputStream;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A self-describing network address such as {@code /ip4/127.0.0.1/tcp/4001/p2p/12D3KooW…}
 * (multiformats/multiaddr). The bytes are the canonical form: equality compares them, and the text
 * is derived from them.
 */
public final class Multiaddr {

  /** Maximum size of the binary form in bytes. */
  public static final int MAX_BYTES = 1024;

  /** Maximum length of the string form in characters. */
  public static final int MAX_CHARS = 2048;

  /** Maximum number of components in an address. */
  public static final int MAX_COMPONENTS = 16;

  private final byte[] bytes;
  private final List<Component> components;

  /**
   * One part of an address.
   *
   * @param value the bytes, empty for a protocol without value; must not be modified
   * @param text the value as text, empty for a protocol without value
   */
  // The array is an immutable value by contract.
  @SuppressWarnings("ArrayRecordComponent")
  public record Component(MultiaddrProtocol protocol, byte[] value, String text) {}

  private Multiaddr(List<Component> components) throws MalformedException {
    if (components.isEmpty()) {
      throw new MalformedException("multiaddr is empty");
    }
    if (components.size() > MAX_COMPONENTS) {
      throw new MalformedException("multiaddr has more than " + MAX_COMPONENTS + " components");
    }
    this.components = List.copyOf(components);
    this.bytes = encode(components);
    if (bytes.length > MAX_BYTES) {
      throw new MalformedException("multiaddr is longer than " + MAX_BYTES + " bytes");
    }
  }

  /**
   * Parses the string form. A single trailing slash is allowed.
   *
   * @throws MalformedException if a protocol is unknown, a value is missing or invalid, or a limit
   *     of this class is exceeded
   */
  public static Multiaddr parse(String text) throws MalformedException {
    if (text.length() > MAX_CHARS) {
      throw new MalformedException("multiaddr is longer than " + MAX_CHARS + " characters");
    }
    if (!text.startsWith("/")) {
      throw new MalformedException("multiaddr does not begin with a slash");
    }
    boolean trailing = text.length() > 1 && text.endsWith("/");
    String[] parts = text.substring(1, text.length() - (trailing ? 1 : 0)).split("/", -1);
    List<Component> components = new ArrayList<>();
    for (int i = 0; i < parts.length; i++) {
      String name = parts[i];
      MultiaddrProtocol protocol =
          MultiaddrProtocol.ofText(name)
              .orElseThrow(() -> new MalformedException("multiaddr protocol is unknown: " + name));
      byte[] value = {};
      if (protocol.valueBytes() != 0) {
        i++;
        if (i == parts.length) {
          throw new MalformedException("multiaddr ends where " + name + " needs a value");
        }
        value = MultiaddrValue.parse(protocol, parts[i]);
      }
      components.add(new Component(protocol, value, MultiaddrValue.print(protocol, value)));
    }
    return new Multiaddr(components);
  }

  /**
   * Reads the binary form.
   *
   * @throws MalformedException if a protocol is unknown, a value is truncated or invalid, or a
   *     limit of this class is exceeded
   */
  public static Multiaddr decode(byte[] encoded) throws MalformedException {
    if (encoded.length > MAX_BYTES) {
      throw new MalformedException("multiaddr is longer than " + MAX_BYTES + " bytes");
    }
    ByteBuffer in = ByteBuffer.wrap(encoded);
    List<Component> components = new ArrayList<>();
    while (in.hasRemaining()) {
      long code = UnsignedVarint.read(in);
      MultiaddrProtocol protocol =
          MultiaddrProtocol.ofCode(code)
              .orElseThrow(() -> new MalformedException("multiaddr protocol is unknown: " + code));
      long length = protocol.isLengthPrefixed() ? UnsignedVarint.read(in) : protocol.valueBytes();
      if (length > in.remaining()) {
        throw new MalformedException("multiaddr ends inside the value of " + protocol.text());
      }
      byte[] value = new byte[(int) length];
      in.get(value);
      components.add(new Component(protocol, value, MultiaddrValue.print(protocol, value)));
    }
    return new Multiaddr(components);
  }

  /**
   * Encodes each component as its protocol code, a length if the value is variable-sized, and the
   * value.
   */
  private static byte[] encode(List<Component> components) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (Component part : components) {
      out.writeBytes(UnsignedVarint.encode(part.protocol.code()));
      out.writeBytes(
          part.protocol.isLengthPrefixed() ? LengthPrefixed.frame(part.value) : part.value);
    }
    return out.toByteArray();
  }

  /** Decodes the addresses, skipping those that are invalid or contain an unknown protocol. */
  public static List<Multiaddr> decodeKnown(List<byte[]> encoded) {
    List<Multiaddr> known = new ArrayList<>();
    for (byte[] each : encoded) {
      try {
        known.add(decode(each));
      } catch (MalformedException e) {
        // Skip this address; the others are still usable.
      }
    }
    return known;
  }

  /** The address of a TCP port, {@code /ip4/…/tcp/…} or {@code /ip6/…/tcp/…}. */
  public static Multiaddr ofTcp(InetAddress address, int port) {
    if (port < 0 || port > 65_535) {
      throw new IllegalArgumentException("invalid port: " + port);
    }
    MultiaddrProtocol family =
        address instanceof Inet4Address ? MultiaddrProtocol.IP4 : MultiaddrProtocol.IP6;
    byte[] portBytes = {(byte) (port >> 8), (byte) port};
    return trusted(
        List.of(
            component(family, address.getAddress()), component(MultiaddrProtocol.TCP, portBytes)));
  }

  /**
   * Returns this address with the given peer id appended, replacing any existing trailing peer id.
   */
  public Multiaddr withPeer(Multihash peerId) {
    List<Component> changed = new ArrayList<>(withoutTrailingPeer());
    changed.add(component(MultiaddrProtocol.P2P, peerId.encode()));
    return trusted(changed);
  }

  /**
   * Returns this address without its trailing peer id. An address that consists only of a peer id
   * is returned unchanged.
   */
  public Multiaddr withoutPeer() {
    List<Component> rest = withoutTrailingPeer();
    return rest.isEmpty() || rest.size() == components.size() ? this : trusted(rest);
  }

  /** The id of the peer at the end of the address. */
  public Optional<Multihash> peer() {
    try {
      return endsInPeer()
          ? Optional.of(Multihash.decode(components.getLast().value()))
          : Optional.empty();
    } catch (MalformedException e) {
      throw new IllegalStateException("cannot decode a peer id that was already validated", e);
    }
  }

  private boolean endsInPeer() {
    return components.getLast().protocol() == MultiaddrProtocol.P2P;
  }

  /** The parts in order; never empty. */
  public List<Component> components() {
    return components;
  }

  /** Returns the first component if it is a host, meaning a literal IP address or a DNS name. */
  public Optional<String> host() {
    Component first = components.getFirst();
    return switch (first.protocol()) {
      case IP4, IP6, DNS, DNS4, DNS6, DNSADDR -> Optional.of(first.text());
      default -> Optional.empty();
    };
  }

  /** Returns the first component if it is a literal IP address. DNS names are not resolved. */
  public Optional<InetAddress> ip() {
    Component first = components.getFirst();
    if (first.protocol() != MultiaddrProtocol.IP4 && first.protocol() != MultiaddrProtocol.IP6) {
      return Optional.empty();
    }
    try {
      return Optional.of(InetAddress.getByAddress(first.value()));
    } catch (UnknownHostException e) {
      throw new IllegalStateException("an IP address must have 4 or 16 bytes", e);
    }
  }

  /** Returns the port if the second component is TCP. */
  public OptionalInt tcpPort() {
    if (components.size() < 2 || components.get(1).protocol() != MultiaddrProtocol.TCP) {
      return OptionalInt.empty();
    }
    return OptionalInt.of(Integer.parseInt(components.get(1).text()));
  }

  /**
   * Whether the address is plain TCP: a host, a port and an optional peer id, without WebSocket or
   * relay components.
   */
  public boolean isPlainTcp() {
    return host().isPresent() && tcpPort().isPresent() && withoutTrailingPeer().size() == 2;
  }

  /**
   * Returns the circuit address through the relay at this address: {@code …/p2p/RELAY/p2p-circuit}.
   */
  public Multiaddr circuit(Multihash relay) {
    List<Component> longer = new ArrayList<>(withPeer(relay).components);
    longer.add(component(MultiaddrProtocol.P2P_CIRCUIT, new byte[0]));
    return trusted(longer);
  }

  /**
   * Returns the relay's address, including its peer id, if this is a circuit address through one
   * plain TCP relay.
   */
  public Optional<Multiaddr> relay() {
    List<Component> parts = withoutTrailingPeer();
    return parts.size() == 4 && parts.getLast().protocol() == MultiaddrProtocol.P2P_CIRCUIT
        ? Optional.of(trusted(parts.subList(0, 3)))
            .filter(relay -> relay.isPlainTcp() && relay.endsInPeer())
        : Optional.empty();
  }

  /** The canonical binary form; must not be modified. */
  public byte[] toBytes() {
    return bytes;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Multiaddr that && Arrays.equals(bytes, that.bytes);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(bytes);
  }

  /** The text form, which {@link #parse} reads back. */
  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    for (Component component : components) {
      text.append('/').append(component.protocol().text());
      if (component.protocol().valueBytes() != 0) {
        text.append('/').append(component.text());
      }
    }
    return text.toString();
  }

  private List<Component> withoutTrailingPeer() {
    int size = components.size();
    return endsInPeer() ? components.subList(0, size - 1) : components;
  }

  private static Component component(MultiaddrProtocol protocol, byte[] value) {
    try {
      return new Component(protocol, value, MultiaddrValue.print(protocol, value));
    } catch (MalformedException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  private static Multiaddr trusted(List<Component> components) {
    try {
      return new Multiaddr(components);
    } catch (MalformedException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }
}
