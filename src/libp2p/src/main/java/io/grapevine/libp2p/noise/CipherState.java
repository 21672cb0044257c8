package io.grapevine.libp2p.noise;

import io.grapevine.libp2p.noise.NoiseException.Reason;
import java.security.GeneralSecurityException;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * One direction of a secure channel: a {@link NoiseCipher} with one key and a counter as the nonce,
 * which never repeats. Any failure discards the key and makes the instance unusable. Not
 * thread-safe.
 */
public final class CipherState {

  /** Maximum size of a Noise message in bytes, including the authentication tag. */
  public static final int MAX_MESSAGE_BYTES = 65_535;

  /** Size in bytes of the authentication tag that is appended to each message. */
  public static final int TAG_BYTES = 16;

  /** Maximum plaintext size of one message in bytes. */
  public static final int MAX_PLAINTEXT_BYTES = MAX_MESSAGE_BYTES - TAG_BYTES;

  private static final byte[] NO_DATA = {};

  /** The nonce 2^64 - 1, which Noise reserves. */
  private static final long RESERVED_NONCE = -1;

  private final Cipher cipher;
  private final NoiseCipher kind;
  private @Nullable SecretKeySpec key;
  private long nonce;

  CipherState(NoiseCipher kind, byte[] key) {
    this(kind, key, 0);
  }

  /** Creates a cipher state that starts at the given nonce. */
  CipherState(NoiseCipher kind, byte[] key, long nonce) {
    this.key = new SecretKeySpec(key, kind.keyAlgorithm);
    this.kind = kind;
    this.nonce = nonce;
    try {
      this.cipher = Cipher.getInstance(kind.transformation);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(kind.transformation + " is not available", e);
    }
  }

  /** Returns a state with a key of zeros, which protects nothing. It is for warming up the JVM. */
  public static CipherState insecure(NoiseCipher kind) {
    return new CipherState(kind, new byte[32]);
  }

  public NoiseCipher kind() {
    return kind;
  }

  /**
   * Encrypts one message. Input and output may be the same array if both begin at the same offset
   * or the ranges do not overlap.
   *
   * @param length the number of bytes of plaintext, at most {@link #MAX_PLAINTEXT_BYTES}
   * @param out the output array, which must have space for the plaintext plus {@link #TAG_BYTES}
   * @return the number of bytes written, always {@code length} plus {@link #TAG_BYTES}
   * @throws NoiseException if the nonces are exhausted
   */
  public int encrypt(byte[] in, int offset, int length, byte[] out, int outOffset)
      throws NoiseException {
    return encrypt(NO_DATA, in, offset, length, out, outOffset);
  }

  int encrypt(byte[] associated, byte[] in, int offset, int length, byte[] out, int outOffset)
      throws NoiseException {
    if (length > MAX_PLAINTEXT_BYTES) {
      throw new IllegalArgumentException(length + " bytes are too many for one message");
    }
    return transform(Cipher.ENCRYPT_MODE, associated, in, offset, length, out, outOffset);
  }

  /**
   * Decrypts one message. Input and output may be the same array if both begin at the same offset
   * or the ranges do not overlap.
   *
   * @param length the number of bytes of ciphertext, tag included
   * @return the number of bytes of plaintext written, always {@code length} minus {@link
   *     #TAG_BYTES}
   * @throws NoiseException if the message is too short or too long, was tampered with or is out of
   *     order, or the nonces are exhausted; nothing can be decrypted afterwards
   */
  public int decrypt(byte[] in, int offset, int length, byte[] out, int outOffset)
      throws NoiseException {
    return decrypt(NO_DATA, in, offset, length, out, outOffset);
  }

  int decrypt(byte[] associated, byte[] in, int offset, int length, byte[] out, int outOffset)
      throws NoiseException {
    if (length < TAG_BYTES || length > MAX_MESSAGE_BYTES) {
      destroy();
      throw new NoiseException(
          Reason.MALFORMED,
          "Noise message has %s bytes, expected %s to %s"
              .formatted(length, TAG_BYTES, MAX_MESSAGE_BYTES));
    }
    return transform(Cipher.DECRYPT_MODE, associated, in, offset, length, out, outOffset);
  }

  /**
   * Derives a new key from the current key and a shared secret, using the Noise HKDF. Both sides
   * must do this at the same point in the message sequence. The nonce is not reset.
   */
  public void mixKey(byte[] secret) {
    SecretKeySpec current = key;
    if (current == null) {
      throw new IllegalStateException("the secure channel is closed");
    }
    key =
        new SecretKeySpec(
            SymmetricState.derive(current.getEncoded(), secret)[0], kind.keyAlgorithm);
  }

  /** Drops the key; nothing can be encrypted or decrypted afterwards. */
  public void destroy() {
    key = null;
  }

  private int transform(
      int mode, byte[] associated, byte[] in, int offset, int length, byte[] out, int outOffset)
      throws NoiseException {
    SecretKeySpec current = key;
    if (current == null) {
      throw new IllegalStateException("the secure channel is closed");
    }
    if (nonce == RESERVED_NONCE) {
      destroy();
      throw new NoiseException(Reason.NONCES_EXHAUSTED, "Noise nonces are exhausted");
    }
    try {
      cipher.init(mode, current, kind.nonce(nonce++));
      if (associated.length > 0) {
        cipher.updateAAD(associated);
      }
      return cipher.doFinal(in, offset, length, out, outOffset);
    } catch (AEADBadTagException e) {
      destroy();
      throw new NoiseException(Reason.NOT_AUTHENTIC, "Noise message is not authentic", e);
    } catch (GeneralSecurityException e) {
      destroy();
      throw new IllegalStateException("unexpected cipher failure", e);
    }
  }
}
