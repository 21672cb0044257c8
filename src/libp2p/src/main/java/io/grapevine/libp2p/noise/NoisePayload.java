package io.grapevine.libp2p.noise;

import com.google.protobuf.ByteString;
import io.grapevine.libp2p.identity.PublicKey;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.wire.HandshakeExtensions;
import io.grapevine.libp2p.wire.HandshakePayload;
import io.grapevine.libp2p.wire.Protobuf;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The payload of the second and third handshake messages: the identity key (field 1), its signature
 * over the static key (field 2), and the extensions (field 4), which list the multiplexers in order
 * of preference. Empty extensions are treated as absent, because an older schema used that field
 * for a byte string. Extension numbers above 1024 are free for experiments, and we use one for the
 * peer's incarnation.
 *
 * @param muxers the protocol ids of the multiplexers, at most {@link #MAX_MUXERS}; empty if the
 *     peer listed none
 * @param incarnation the peer's incarnation, or null if the peer did not send one
 */
// The arrays are immutable values by contract.
@SuppressWarnings("ArrayRecordComponent")
record NoisePayload(
    byte[] identityKey, byte[] signature, List<String> muxers, @Nullable Incarnation incarnation) {

  static final int MAX_SIGNATURE_BYTES = 1024;
  static final int MAX_EXTENSION_BYTES = 2048;
  static final int MAX_MUXERS = 100;
  static final int MAX_MUXER_BYTES = 256;

  NoisePayload {
    muxers = List.copyOf(muxers);
  }

  byte[] encode() {
    HandshakeExtensions.Builder extensions = HandshakeExtensions.newBuilder().addAllMuxers(muxers);
    if (incarnation != null) {
      extensions.setIncarnation(ByteString.copyFrom(incarnation.encoded()));
    }
    return HandshakePayload.newBuilder()
        .setIdentityKey(ByteString.copyFrom(identityKey))
        .setSignature(ByteString.copyFrom(signature))
        .setExtensions(extensions.build().toByteString())
        .build()
        .toByteArray();
  }

  static NoisePayload decode(byte[] encoded) throws MalformedException {
    HandshakePayload payload = Protobuf.parse(HandshakePayload.parser(), encoded);
    byte[] extensionBytes = Protobuf.bytes(payload.getExtensions(), MAX_EXTENSION_BYTES);
    HandshakeExtensions extensions = Protobuf.parse(HandshakeExtensions.parser(), extensionBytes);
    if (extensions.getMuxersCount() > MAX_MUXERS) {
      throw new MalformedException("more than " + MAX_MUXERS + " multiplexers are listed");
    }
    List<String> muxers = new ArrayList<>();
    for (ByteString muxer : extensions.getMuxersList().asByteStringList()) {
      muxers.add(Protobuf.string(muxer, MAX_MUXER_BYTES));
    }
    return new NoisePayload(
        Protobuf.bytes(payload.getIdentityKey(), PublicKey.MAX_ENCODED_BYTES),
        Protobuf.bytes(payload.getSignature(), MAX_SIGNATURE_BYTES),
        muxers,
        extensions.hasIncarnation()
            ? Incarnation.decode(Protobuf.bytes(extensions.getIncarnation(), Incarnation.BYTES))
            : null);
  }
}
