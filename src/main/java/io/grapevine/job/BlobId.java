package io.grapevine.job;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of a blob: bytes of any size, stored in blocks that are named by their content. Its text
 * is the digest in hexadecimal, a dash, and the size.
 *
 * @param digest of the bytes if they fit one block; else of the index, a block that has the digests
 *     of all the others in their order
 * @param size in bytes, 0 to {@link #SIZE_MAX}
 */
public record BlobId(Digest digest, long size) {

  /** Size of each block of a blob but the last, in bytes. */
  public static final int BLOCK_SIZE = 4 << 20;

  /** Largest blob, 512 GiB: its index fills a block. */
  public static final long SIZE_MAX = (long) BLOCK_SIZE * (BLOCK_SIZE / Digest.SIZE_BYTES);

  private static final Pattern TEXT = Pattern.compile("([0-9a-f]{64})-(0|[1-9][0-9]{0,11})");

  /**
   * @throws IllegalArgumentException if the size is out of range
   */
  public BlobId {
    if (size < 0 || size > SIZE_MAX) {
      throw new IllegalArgumentException("a file has at most 512 GiB");
    }
  }

  /**
   * Reads the text of an id.
   *
   * @throws IllegalArgumentException if it is malformed
   */
  public static BlobId parse(String text) {
    return ofText(text).orElseThrow(() -> new IllegalArgumentException("an id is malformed"));
  }

  /** The id with this text; empty if it is malformed. */
  public static Optional<BlobId> ofText(String text) {
    Matcher parts = TEXT.matcher(text);
    long size = parts.matches() ? Long.parseLong(parts.group(2)) : Long.MAX_VALUE;
    return size > SIZE_MAX
        ? Optional.empty()
        : Optional.of(new BlobId(new Digest(parts.group(1)), size));
  }

  /** Whether the digest names an index. */
  public boolean hasIndex() {
    return size > BLOCK_SIZE;
  }

  @Override
  public String toString() {
    return digest + "-" + size;
  }
}
