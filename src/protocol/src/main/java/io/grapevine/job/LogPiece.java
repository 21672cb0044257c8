package io.grapevine.job;

import io.grapevine.job.data.Bytes;
import java.util.Arrays;

/**
 * Consecutive bytes of an attempt's log, in UTF-8.
 *
 * @param end the offset in the attempt's log at which this piece ends, in bytes
 */
public record LogPiece(long end, Bytes text) {
  /** The maximum number of bytes retained from the end of each attempt's log. */
  public static final int MAX_SIZE = 64 << 10;

  /** Returns the offset of this piece's first byte in the attempt's log. */
  public long start() {
    return end - text.size();
  }

  /**
   * Returns the part after the given log offset. It has at most {@link #MAX_SIZE} bytes, and starts
   * at a character boundary.
   */
  public LogPiece after(long position) {
    byte[] bytes = text.array();
    int from = Math.clamp(Math.max(position, end - MAX_SIZE) - start(), 0, bytes.length);
    while (from < bytes.length && (bytes[from] & 0xC0) == 0x80) {
      from++;
    }
    return new LogPiece(end, Bytes.wrap(Arrays.copyOfRange(bytes, from, bytes.length)));
  }
}
