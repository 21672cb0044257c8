package io.grapevine.job;

import io.grapevine.libp2p.openssl.Libcrypto;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/**
 * A SHA-256 digest (FIPS 180-4), with or without a key.
 *
 * @param hex 64 lower-case hexadecimal digits
 */
public record Digest(String hex) {
  /** Length of the digest in bytes. */
  public static final int SIZE_BYTES = 32;

  /**
   * @throws IllegalArgumentException if this is not a digest
   */
  public Digest {
    if (hex.length() != 2 * SIZE_BYTES || !isHex(hex)) {
      throw new IllegalArgumentException("a SHA-256 digest is 64 lower-case hexadecimal digits");
    }
  }

  /** Several digests are made for each job, and a pattern would take most of their time. */
  private static boolean isHex(String text) {
    for (int i = 0; i < text.length(); i++) {
      char digit = text.charAt(i);
      if (!((digit >= '0' && digit <= '9') || (digit >= 'a' && digit <= 'f'))) {
        return false;
      }
    }
    return true;
  }

  /** Digests the content. */
  public static Digest of(byte[] content) {
    return ofDigest(sha256(content.length).digest(content));
  }

  /** For content that comes in pieces, of about so many bytes in all. */
  public static MessageDigest sha256(long bytes) {
    return Libcrypto.forBytes(bytes).map(Libcrypto::sha256).orElseGet(Digest::sha256);
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException missing) {
      throw new IllegalStateException("every Java platform has SHA-256", missing);
    }
  }

  /** The digest with these 32 bytes. */
  public static Digest ofDigest(byte[] digest) {
    return new Digest(HexFormat.of().formatHex(digest));
  }

  /** The 32 bytes. */
  public byte[] toBytes() {
    return HexFormat.of().parseHex(hex);
  }

  @Override
  public String toString() {
    return hex;
  }
}
