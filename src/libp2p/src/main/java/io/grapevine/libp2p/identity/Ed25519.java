package io.grapevine.libp2p.identity;

import static org.bouncycastle.math.ec.rfc8032.Ed25519.generatePublicKey;
import static org.bouncycastle.math.ec.rfc8032.Ed25519.validatePublicKeyPartialExport;
import static org.bouncycastle.math.ec.rfc8032.Ed25519.verify;

import io.grapevine.libp2p.identity.PublicKey.Verifier;
import io.grapevine.libp2p.multiformats.MalformedException;
import org.bouncycastle.math.ec.rfc8032.Ed25519.PublicPoint;

/**
 * Ed25519 (RFC 8032) using BouncyCastle's lightweight API, which is eight times faster than the
 * JDK's implementation.
 */
final class Ed25519 {
  static final int SEED_BYTES = 32;
  static final int PUBLIC_KEY_BYTES = 32;
  static final int SIGNATURE_BYTES = 64;

  private Ed25519() {}

  /** Derives the public key from a seed. */
  static byte[] publicKey(byte[] seed) {
    byte[] key = new byte[PUBLIC_KEY_BYTES];
    generatePublicKey(seed, 0, key, 0);
    return key;
  }

  /** Signs with a seed. The public key must belong to it. */
  static byte[] sign(byte[] seed, byte[] publicKey, byte[] message) {
    byte[] signature = new byte[SIGNATURE_BYTES];
    org.bouncycastle.math.ec.rfc8032.Ed25519.sign(
        seed, 0, publicKey, 0, message, 0, message.length, signature, 0);
    return signature;
  }

  /**
   * Decodes a public key into a reusable verifier.
   *
   * @throws MalformedException if the bytes are not a point on the curve, or the point has small
   *     order
   */
  static Verifier verifier(byte[] publicKey) throws MalformedException {
    if (publicKey.length != PUBLIC_KEY_BYTES) {
      throw new MalformedException("Ed25519 key has " + publicKey.length + " bytes, not 32");
    }
    PublicPoint point = validatePublicKeyPartialExport(publicKey, 0);
    if (point == null) {
      throw new MalformedException("Ed25519 key is not a point on the curve");
    }
    return (message, signature) ->
        signature.length == SIGNATURE_BYTES
            && verify(signature, 0, point, message, 0, message.length);
  }
}
