package io.grapevine.libp2p.multiformats;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * A self-describing digest (multiformats/multihash), encoded as varint code, varint length and
 * digest. Only the two functions used by peer ids are supported: identity, which embeds a short
 * input, and SHA2-256.
 *
 * @param code the number of the hash function in the multicodec table
 * @param digest the digest; must not be modified
 */
// The array is an immutable value by contract; equality is by content below.
@SuppressWarnings("ArrayRecordComponent")
public record Multihash(long code, byte[] digest) {

  /** The identity function, whose digest is the input itself. */
  public static final long IDENTITY = 0x00;

  /** SHA2-256, 32 bytes. */
  public static final long SHA2_256 = 0x12;

  /** Maximum size in bytes of an input that is embedded with the identity function. */
  public static final int MAX_INLINE_BYTES = 42;

  private static final int SHA2_256_BYTES = 32;

  /** Validates the hash function and the digest length. */
  public Multihash {
    if (code != IDENTITY && code != SHA2_256) {
      throw new IllegalArgumentException(
          "the hash function is 0x%x, expected 0x0 or 0x12".formatted(code));
    }
    int length = digest.length;
    if (code == IDENTITY ? length == 0 || length > MAX_INLINE_BYTES : length != SHA2_256_BYTES) {
      throw new IllegalArgumentException("the digest has " + length + " bytes");
    }
  }

  /** Returns an identity multihash, which embeds the input. */
  public static Multihash identity(byte[] input) {
    return new Multihash(IDENTITY, input);
  }

  /** The SHA2-256 digest of the input. */
  public static Multihash sha256(byte[] input) {
    try {
      return new Multihash(SHA2_256, MessageDigest.getInstance("SHA-256").digest(input));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available", e);
    }
  }

  /**
   * Reads the binary form.
   *
   * @throws MalformedException if the length does not match the digest, or the multihash is not
   *     valid for a peer id
   */
  public static Multihash decode(byte[] encoded) throws MalformedException {
    ByteBuffer in = ByteBuffer.wrap(encoded);
    long code = UnsignedVarint.read(in);
    long length = UnsignedVarint.read(in);

    if (length != in.remaining()) {
      throw new MalformedException(
          "multihash declares " + length + " bytes of digest but has " + in.remaining());
    }

    byte[] digest = new byte[in.remaining()];
    in.get(digest);
    try {
      return new Multihash(code, digest);
    } catch (IllegalArgumentException wrongSize) {
      throw new MalformedException("multihash: " + wrongSize.getMessage());
    }
  }

  /** The binary form. */
  public byte[] encode() {
    ByteBuffer out =
        ByteBuffer.allocate(
            UnsignedVarint.sizeOf(code) + UnsignedVarint.sizeOf(digest.length) + digest.length);
    UnsignedVarint.write(code, out);
    UnsignedVarint.write(digest.length, out);
    return out.put(digest).array();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Multihash that
        && code == that.code
        && Arrays.equals(digest, that.digest);
  }

  @Override
  public int hashCode() {
    return 31 * Long.hashCode(code) + Arrays.hashCode(digest);
  }

  @Override
  public String toString() {
    return "Multihash[" + Long.toHexString(code) + ":" + HexFormat.of().formatHex(digest) + "]";
  }
}
