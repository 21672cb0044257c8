package io.grapevine.libp2p.noise;

import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.identity.PublicKey;
import io.grapevine.libp2p.peer.PeerId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A host's static Noise key, signed with its identity key. It is created once per host, because
 * signing is more expensive than the rest of a handshake message.
 */
public final class NoiseIdentity {

  private static final byte[] SIGNATURE_PREFIX =
      "noise-libp2p-static-key:".getBytes(StandardCharsets.US_ASCII);

  private final DhKeyPair staticKey;
  private final PublicKey identityKey;
  private final byte[] signature;
  private final @Nullable Incarnation incarnation;

  private NoiseIdentity(KeyPair keyPair, DhKeyPair staticKey, @Nullable Incarnation incarnation) {
    this.staticKey = staticKey;
    this.identityKey = keyPair.publicKey();
    this.signature = keyPair.sign(signedBytes(staticKey.publicKey()));
    this.incarnation = incarnation;
  }

  /** A new static key, signed by the identity. */
  public static NoiseIdentity create(KeyPair keyPair, SecureRandom random) {
    return new NoiseIdentity(keyPair, DhKeyPair.generate(random), null);
  }

  /** Creates a new signed static key whose handshakes also carry the peer's incarnation. */
  public static NoiseIdentity create(
      KeyPair keyPair, SecureRandom random, Incarnation incarnation) {
    return new NoiseIdentity(keyPair, DhKeyPair.generate(random), incarnation);
  }

  /** The id of the host. */
  public PeerId peerId() {
    return identityKey.peerId();
  }

  DhKeyPair staticKey() {
    return staticKey;
  }

  NoisePayload payload(List<String> muxers) {
    return new NoisePayload(identityKey.encoded(), signature, muxers, incarnation);
  }

  static byte[] signedBytes(byte[] staticPublicKey) {
    return ByteBuffer.allocate(SIGNATURE_PREFIX.length + staticPublicKey.length)
        .put(SIGNATURE_PREFIX)
        .put(staticPublicKey)
        .array();
  }
}
