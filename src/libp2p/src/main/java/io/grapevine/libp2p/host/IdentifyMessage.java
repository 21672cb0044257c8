package io.grapevine.libp2p.host;

import com.google.protobuf.ByteString;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.wire.IdentifyPart;
import io.grapevine.libp2p.wire.Protobuf;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * An Identify message (libp2p specification "identify"). In a push, a missing field means that its
 * value is unchanged. A peer may split a message into {@value #MAX_MESSAGES} parts of {@value
 * #MAX_BYTES} bytes; the numbers of addresses and protocols are limited too.
 *
 * @param signedRecord the envelope of a peer record, not yet verified
 * @param observed the address at which the peer sees this host
 */
record IdentifyMessage(
    Optional<byte[]> publicKey,
    List<Multiaddr> addresses,
    Set<String> protocols,
    Optional<String> agent,
    Optional<byte[]> signedRecord,
    Optional<Multiaddr> observed) {

  /** Maximum size of one part in bytes. Other implementations reject larger parts. */
  static final int MAX_BYTES = 8192;

  /** Maximum number of parts per message. */
  static final int MAX_MESSAGES = 10;

  private static final int MAX_ADDRESSES = 64;

  /** Maximum address size in bytes, which is enough for a full domain name plus a relay. */
  private static final int MAX_ADDRESS_BYTES = 512;

  private static final int MAX_PROTOCOLS = 256;
  private static final int MAX_AGENT_CHARS = 128;

  /**
   * Encodes this host's Identify message for the peer at {@code observed}, split into parts if
   * necessary.
   */
  static List<byte[]> encode(
      byte[] publicKey,
      List<Multiaddr> addresses,
      Set<String> protocols,
      Multiaddr observed,
      String agent,
      byte[] signedRecord) {
    List<IdentifyPart> parts = new ArrayList<>();
    parts.add(
        IdentifyPart.newBuilder()
            .setPublicKey(ByteString.copyFrom(publicKey))
            .setObservedAddress(ByteString.copyFrom(observed.toBytes()))
            .setProtocolVersion("ipfs/0.1.0")
            .setAgent(agent)
            .build());
    for (Multiaddr address : addresses) {
      add(
          parts,
          IdentifyPart.newBuilder()
              .addListenAddresses(ByteString.copyFrom(address.toBytes()))
              .build());
    }
    protocols.forEach(id -> add(parts, IdentifyPart.newBuilder().addProtocols(id).build()));
    add(
        parts,
        IdentifyPart.newBuilder().setSignedRecord(ByteString.copyFrom(signedRecord)).build());
    return parts.stream().map(IdentifyPart::toByteArray).toList();
  }

  /** Adds a field to the last part, or to a new one if it does not fit. */
  private static void add(List<IdentifyPart> parts, IdentifyPart field) {
    boolean fits = parts.getLast().getSerializedSize() + field.getSerializedSize() <= MAX_BYTES;
    parts.add(fits ? parts.removeLast().toBuilder().mergeFrom(field).build() : field);
  }

  /** Reads all parts to the end of the stream, and merges them into one message. */
  static IdentifyMessage read(InputStream in) throws IOException {
    List<byte[]> parts = new ArrayList<>();
    for (int count = 0; ; count++) {
      byte[] part;
      try {
        part = LengthPrefixed.read(in, MAX_BYTES);
      } catch (EOFException e) {
        if (count == 0) {
          throw new MalformedException("peer sent no Identify message", e);
        }
        return decode(parts);
      }
      if (count == MAX_MESSAGES) {
        throw new MalformedException("Identify has more than " + MAX_MESSAGES + " messages");
      }
      parts.add(part);
    }
  }

  private static IdentifyMessage decode(List<byte[]> parts) throws MalformedException {
    IdentifyPart.Builder all = IdentifyPart.newBuilder();
    for (byte[] part : parts) {
      all.mergeFrom(Protobuf.parse(IdentifyPart.parser(), part));
    }
    // Apply the limit before decoding, so that invalid addresses count too: decoding is the
    // expensive step.
    List<byte[]> addresses =
        all.getListenAddressesList().stream()
            .limit(MAX_ADDRESSES)
            .filter(address -> address.size() <= MAX_ADDRESS_BYTES)
            .map(ByteString::toByteArray)
            .toList();
    Set<String> protocols =
        all.getProtocolsList().stream()
            .filter(id -> id.length() <= ProtocolBinding.MAX_ID_BYTES)
            .distinct()
            .limit(MAX_PROTOCOLS)
            .collect(Collectors.toCollection(LinkedHashSet::new));
    List<byte[]> observed =
        all.hasObservedAddress() ? List.of(all.getObservedAddress().toByteArray()) : List.of();
    return new IdentifyMessage(
        all.hasPublicKey() ? Optional.of(all.getPublicKey().toByteArray()) : Optional.empty(),
        Multiaddr.decodeKnown(addresses),
        protocols,
        all.hasAgent() ? Optional.of(printable(all.getAgent())) : Optional.empty(),
        all.hasSignedRecord() ? Optional.of(all.getSignedRecord().toByteArray()) : Optional.empty(),
        Multiaddr.decodeKnown(observed).stream().findFirst());
  }

  /** Replaces control characters, since the agent appears in logs and responses. */
  private static String printable(String agent) {
    String clean = agent.replaceAll("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]", "?");
    return clean.substring(0, Math.min(clean.length(), MAX_AGENT_CHARS));
  }
}
