package io.grapevine.libp2p.identity;

import com.google.protobuf.ByteString;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.wire.Envelope;
import io.grapevine.libp2p.wire.Protobuf;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;

/**
 * A payload with the key and signature of its author (libp2p RFC 0002). The signature covers
 * domain, payload type and payload, each prefixed with its varint length, so that a signature for
 * one purpose is invalid for another.
 *
 * @param encoded the whole envelope as it is sent
 */
// The arrays are immutable values by contract.
@SuppressWarnings("ArrayRecordComponent")
public record SignedEnvelope(
    PublicKey signer, byte[] payloadType, byte[] payload, byte[] signature, byte[] encoded) {

  /**
   * Default maximum envelope size in bytes, which matches what other implementations allow in
   * Identify.
   */
  public static final int MAX_BYTES = 8192;

  private static final int MAX_PAYLOAD_TYPE_BYTES = 64;
  private static final int MAX_SIGNATURE_BYTES = 1024;

  /** Signs the payload for the domain. The envelope must not exceed {@link #MAX_BYTES}. */
  public static SignedEnvelope seal(
      KeyPair keyPair, String domain, byte[] payloadType, byte[] payload) {
    return seal(keyPair, domain, payloadType, payload, MAX_BYTES);
  }

  /** Signs the payload for the domain. The envelope must not exceed {@code maxBytes}. */
  public static SignedEnvelope seal(
      KeyPair keyPair, String domain, byte[] payloadType, byte[] payload, int maxBytes) {
    byte[] signature = keyPair.sign(signedBytes(domain, payloadType, payload));
    byte[] encoded = encode(keyPair.publicKey().encoded(), payloadType, payload, signature);
    if (encoded.length > maxBytes) {
      throw new IllegalArgumentException("envelope of " + encoded.length + " bytes is too long");
    }
    return new SignedEnvelope(keyPair.publicKey(), payloadType, payload, signature, encoded);
  }

  /**
   * Encodes an envelope from its parts without validating them.
   *
   * @param key the protobuf form of the signer's public key
   */
  public static byte[] encode(byte[] key, byte[] payloadType, byte[] payload, byte[] signature) {
    return Envelope.newBuilder()
        .setPublicKey(ByteString.copyFrom(key))
        .setPayloadType(ByteString.copyFrom(payloadType))
        .setPayload(ByteString.copyFrom(payload))
        .setSignature(ByteString.copyFrom(signature))
        .build()
        .toByteArray();
  }

  /**
   * Reads an envelope and checks its signature.
   *
   * @throws MalformedException if it cannot be read, is longer than {@link #MAX_BYTES}, or the
   *     signature is not valid for the embedded key and this domain
   */
  public static SignedEnvelope open(byte[] encoded, String domain) throws MalformedException {
    SignedEnvelope envelope = read(encoded, MAX_BYTES);
    if (!envelope.isSignedFor(domain)) {
      throw new MalformedException("envelope has a wrong signature");
    }
    return envelope;
  }

  /**
   * Decodes an envelope without verifying its signature, which is the caller's responsibility.
   *
   * @throws MalformedException if it cannot be read or is longer than {@code maxBytes}
   */
  public static SignedEnvelope read(byte[] encoded, int maxBytes) throws MalformedException {
    if (encoded.length > maxBytes) {
      throw new MalformedException("envelope is longer than " + maxBytes + " bytes");
    }
    Envelope envelope = Protobuf.parse(Envelope.parser(), encoded);
    return new SignedEnvelope(
        PublicKey.decode(Protobuf.bytes(envelope.getPublicKey(), KeyMessage.MAX_BYTES)),
        Protobuf.bytes(envelope.getPayloadType(), MAX_PAYLOAD_TYPE_BYTES),
        envelope.getPayload().toByteArray(),
        Protobuf.bytes(envelope.getSignature(), MAX_SIGNATURE_BYTES),
        encoded);
  }

  /** Whether the signature is valid for the embedded key and the given domain. */
  public boolean isSignedFor(String domain) {
    return signer.verify(signedBytes(domain, payloadType, payload), signature);
  }

  /** Returns the signer's peer id. */
  public PeerId peerId() {
    return signer.peerId();
  }

  private static byte[] signedBytes(String domain, byte[] payloadType, byte[] payload) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.writeBytes(LengthPrefixed.frame(domain.getBytes(StandardCharsets.UTF_8)));
    out.writeBytes(LengthPrefixed.frame(payloadType));
    out.writeBytes(LengthPrefixed.frame(payload));
    return out.toByteArray();
  }
}
