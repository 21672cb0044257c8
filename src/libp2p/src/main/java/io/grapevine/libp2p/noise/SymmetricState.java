package io.grapevine.libp2p.noise;

import io.grapevine.libp2p.noise.NoiseException.Reason;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Chaining key, transcript hash and current cipher of a handshake (Noise Protocol Framework,
 * section 5.2).
 */
final class SymmetricState {

  private static final String HMAC = "HmacSHA256";

  private final NoiseCipher kind;
  private final MessageDigest sha256;
  private byte[] chainingKey;
  private byte[] hash;
  private @Nullable CipherState cipher;

  SymmetricState(NoiseCipher kind, byte[] prologue) {
    this.kind = kind;
    try {
      this.sha256 = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available", e);
    }
    // A name that is no longer than a hash is padded with zeros, and not hashed.
    this.hash =
        Arrays.copyOf(
            kind.protocolName.getBytes(StandardCharsets.US_ASCII), sha256.getDigestLength());
    this.chainingKey = hash.clone();
    mixHash(prologue);
  }

  void mixHash(byte[] bytes) {
    sha256.update(hash);
    hash = sha256.digest(bytes);
  }

  void mixKey(byte[] secret) {
    byte[][] derived = derive(chainingKey, secret);
    Arrays.fill(secret, (byte) 0);
    Arrays.fill(chainingKey, (byte) 0);
    chainingKey = derived[0];
    cipher = new CipherState(kind, derived[1]);
    Arrays.fill(derived[1], (byte) 0);
  }

  /**
   * Encrypts the plaintext, or returns it unchanged if there is no key yet, and mixes the result
   * into the hash.
   */
  byte[] encryptAndHash(byte[] plaintext) throws NoiseException {
    CipherState current = cipher;
    byte[] out = plaintext;
    if (current != null) {
      out = new byte[plaintext.length + CipherState.TAG_BYTES];
      current.encrypt(hash, plaintext, 0, plaintext.length, out, 0);
    }
    mixHash(out);
    return out;
  }

  byte[] decryptAndHash(byte[] ciphertext) throws NoiseException {
    CipherState current = cipher;
    byte[] out = ciphertext;
    if (current != null) {
      if (ciphertext.length < CipherState.TAG_BYTES) {
        throw new NoiseException(Reason.MALFORMED, "Noise handshake message is truncated");
      }
      out = new byte[ciphertext.length - CipherState.TAG_BYTES];
      current.decrypt(hash, ciphertext, 0, ciphertext.length, out, 0);
    }
    mixHash(ciphertext);
    return out;
  }

  /** The transcript hash, which is the same on both sides and unique to the session. */
  byte[] hash() {
    return hash.clone();
  }

  /** Returns the session's two ciphers, with the initiator-to-responder cipher first. */
  CipherState[] split() {
    byte[][] derived = derive(chainingKey, new byte[0]);
    destroy();
    CipherState[] ciphers = {new CipherState(kind, derived[0]), new CipherState(kind, derived[1])};
    Arrays.fill(derived[0], (byte) 0);
    Arrays.fill(derived[1], (byte) 0);
    return ciphers;
  }

  /**
   * HKDF over HMAC-SHA256 (RFC 5869) as used by Noise, with the chaining key as the salt and an
   * empty info string. Returns two 32-byte outputs.
   */
  static byte[][] derive(byte[] chainingKey, byte[] input) {
    try {
      Mac mac = Mac.getInstance(HMAC);
      mac.init(new SecretKeySpec(chainingKey, HMAC));
      byte[] pseudoRandomKey = mac.doFinal(input);
      mac.init(new SecretKeySpec(pseudoRandomKey, HMAC));
      byte[] first = mac.doFinal(new byte[] {1});
      mac.update(first);
      mac.update((byte) 2);
      return new byte[][] {first, mac.doFinal()};
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(HMAC + " is not available", e);
    }
  }

  /** Erases all keys. */
  void destroy() {
    Arrays.fill(chainingKey, (byte) 0);
    if (cipher != null) {
      cipher.destroy();
    }
  }
}
