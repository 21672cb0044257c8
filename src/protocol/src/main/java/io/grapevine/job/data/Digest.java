package io.grapevine.job.data;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * A SHA-256 digest (FIPS 180-4) or an HMAC-SHA256 value.
 *
 * @param hex 64 lower-case hexadecimal digits
 */
public record Digest(String hex) {
  /** Length of the digest in bytes. */
  public static final int SIZE_BYTES = 32;

  // Hex conversion is a hot path, because a job may have many files and each has a digest. Lookup
  // tables avoid branch
  // mispredictions on random digits, and are several times as fast as HexFormat under C1.
  private static final byte[] DIGITS = "0123456789abcdef".getBytes(ISO_8859_1);
  private static final byte[] VALUES = new byte[256];

  static {
    Arrays.fill(VALUES, (byte) -1);
    for (byte value = 0; value < DIGITS.length; value++) {
      VALUES[DIGITS[value]] = value;
    }
  }

  /**
   * @throws IllegalArgumentException if this is not a digest
   */
  public Digest {
    if (hex.length() != 2 * SIZE_BYTES || !isHex(hex)) {
      throw new IllegalArgumentException(
          "a SHA-256 digest must be 64 lower-case hexadecimal digits");
    }
  }

  private static boolean isHex(String text) {
    int all = 0;
    for (byte digit : text.getBytes(ISO_8859_1)) {
      all |= VALUES[digit & 0xff];
    }
    return all >= 0;
  }

  /** Computes the SHA-256 digest of the content. */
  public static Digest of(byte[] content) {
    return ofDigest(sha256().digest(content));
  }

  /** Returns an incremental SHA-256 digest. */
  public static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException missing) {
      throw new IllegalStateException("SHA-256 is not available", missing);
    }
  }

  /** Wraps the 32 bytes of a digest that is already computed. */
  public static Digest ofDigest(byte[] digest) {
    byte[] digits = new byte[2 * digest.length];
    for (int i = 0; i < digest.length; i++) {
      digits[2 * i] = DIGITS[(digest[i] >> 4) & 0xf];
      digits[2 * i + 1] = DIGITS[digest[i] & 0xf];
    }
    return new Digest(new String(digits, ISO_8859_1));
  }

  /**
   * Computes the HMAC-SHA256 (RFC 2104) of the content. Without the key, the result cannot be used
   * to verify a guess of the content.
   *
   * @param key a key of at least one byte
   */
  public static Digest hmac(byte[] key, byte[] content) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(key, mac.getAlgorithm()));
      return ofDigest(mac.doFinal(content));
    } catch (GeneralSecurityException missing) {
      throw new IllegalStateException("HmacSHA256 is not available", missing);
    }
  }

  /** The {@link #hmac} of this digest's 32 bytes. */
  public Digest keyed(Bytes key) {
    return hmac(key.array(), toBytes());
  }

  /** Returns the 32 raw bytes of the digest. */
  public byte[] toBytes() {
    byte[] digits = hex.getBytes(ISO_8859_1);
    byte[] digest = new byte[SIZE_BYTES];
    for (int i = 0; i < digest.length; i++) {
      digest[i] = (byte) ((VALUES[digits[2 * i]] << 4) | VALUES[digits[2 * i + 1]]);
    }
    return digest;
  }

  @Override
  public String toString() {
    return hex;
  }
}
