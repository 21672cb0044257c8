package io.grapevine.libp2p.host;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.protobuf.ProtobufReader;
import io.grapevine.libp2p.protobuf.ProtobufWriter;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A message of Identify (libp2p specification "identify"). A field that is missing in a push is
 * unchanged. A peer may split a message into {@value #MAX_MESSAGES} parts of {@value #MAX_BYTES}
 * bytes; the numbers of addresses and protocols are limited too.
 *
 * @param signedRecord the envelope of a peer record, not yet checked
 * @param observed the address at which the peer sees this host
 */
record IdentifyMessage(
    Optional<byte[]> publicKey,
    List<Multiaddr> addresses,
    Set<String> protocols,
    Optional<String> agent,
    Optional<byte[]> signedRecord,
    Optional<Multiaddr> observed) {

  /** Longest part; other implementations accept no more. */
  static final int MAX_BYTES = 8192;

  /** Most parts of one message. */
  static final int MAX_MESSAGES = 10;

  private static final int MAX_ADDRESSES = 64;

  /** Longest address; a full domain name and a relay fit. */
  private static final int MAX_ADDRESS_BYTES = 512;

  private static final int MAX_PROTOCOLS = 256;
  private static final int MAX_AGENT_CHARS = 128;

  /** Tag and length of a field. */
  private static final int WRAPPING = 4;

  private static final int PUBLIC_KEY = 1;
  private static final int LISTEN_ADDRESS = 2;
  private static final int PROTOCOL = 3;
  private static final int OBSERVED_ADDRESS = 4;
  private static final int PROTOCOL_VERSION = 5;
  private static final int AGENT_VERSION = 6;
  private static final int SIGNED_PEER_RECORD = 8;

  /** Encodes what this host tells the peer at {@code observed}, in one part or several. */
  static List<byte[]> encode(
      byte[] publicKey,
      List<Multiaddr> addresses,
      Set<String> protocols,
      Multiaddr observed,
      String agent,
      byte[] signedRecord) {
    List<ProtobufWriter> parts = new ArrayList<>(List.of(new ProtobufWriter()));
    add(parts, PUBLIC_KEY, publicKey);
    add(parts, OBSERVED_ADDRESS, observed.toBytes());
    add(parts, PROTOCOL_VERSION, "ipfs/0.1.0".getBytes(UTF_8));
    add(parts, AGENT_VERSION, agent.getBytes(UTF_8));
    addresses.forEach(address -> add(parts, LISTEN_ADDRESS, address.toBytes()));
    protocols.forEach(id -> add(parts, PROTOCOL, id.getBytes(UTF_8)));
    add(parts, SIGNED_PEER_RECORD, signedRecord);
    return parts.stream().map(ProtobufWriter::toByteArray).toList();
  }

  /** Adds a field to the last part, or to a new one if it does not fit. */
  private static void add(List<ProtobufWriter> parts, int field, byte[] value) {
    if (parts.getLast().size() + value.length + WRAPPING > MAX_BYTES) {
      parts.add(new ProtobufWriter());
    }
    parts.getLast().bytes(field, value);
  }

  /** Reads all parts to the end of the stream. In protobuf, parts in a row are one message. */
  static IdentifyMessage read(InputStream in) throws IOException {
    ByteArrayOutputStream parts = new ByteArrayOutputStream();
    for (int count = 0; ; count++) {
      byte[] part;
      try {
        part = LengthPrefixed.read(in, MAX_BYTES);
      } catch (EOFException e) {
        if (count == 0) {
          throw new MalformedException("peer sends nothing in Identify", e);
        }
        return decode(parts.toByteArray());
      }
      if (count == MAX_MESSAGES) {
        throw new MalformedException("Identify has more than " + MAX_MESSAGES + " messages");
      }
      parts.writeBytes(part);
    }
  }

  private static IdentifyMessage decode(byte[] message) throws MalformedException {
    Optional<byte[]> publicKey = Optional.empty();
    List<byte[]> addresses = new ArrayList<>();
    Set<String> protocols = new LinkedHashSet<>();
    Optional<String> agent = Optional.empty();
    Optional<byte[]> signedRecord = Optional.empty();
    List<byte[]> observed = List.of();
    ProtobufReader reader = new ProtobufReader(message);
    while (reader.next()) {
      switch (reader.field()) {
        case PUBLIC_KEY -> publicKey = Optional.of(reader.bytes(MAX_BYTES));
        case LISTEN_ADDRESS -> {
          // An address that cannot be read counts too: finding that out is what costs.
          if (addresses.size() < MAX_ADDRESSES) {
            addresses.add(reader.bytes(MAX_BYTES));
          }
        }
        case PROTOCOL -> {
          String protocol = reader.string(MAX_BYTES);
          if (protocols.size() < MAX_PROTOCOLS
              && protocol.length() <= ProtocolBinding.MAX_ID_BYTES) {
            protocols.add(protocol);
          }
        }
        case OBSERVED_ADDRESS -> observed = List.of(reader.bytes(MAX_BYTES));
        case AGENT_VERSION -> agent = Optional.of(reader.string(MAX_BYTES));
        case SIGNED_PEER_RECORD -> signedRecord = Optional.of(reader.bytes(MAX_BYTES));
        default -> reader.skip();
      }
    }
    return new IdentifyMessage(
        publicKey,
        Multiaddr.decodeKnown(
            addresses.stream().filter(address -> address.length <= MAX_ADDRESS_BYTES).toList()),
        protocols,
        agent.map(IdentifyMessage::printable),
        signedRecord,
        Multiaddr.decodeKnown(observed).stream().findFirst());
  }

  /** Replaces control characters, since the agent appears in logs and responses. */
  private static String printable(String agent) {
    String clean = agent.replaceAll("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]", "?");
    return clean.substring(0, Math.min(clean.length(), MAX_AGENT_CHARS));
  }
}
