package io.grapevine.files;

import java.util.Arrays;

/**
 * Content-defined chunking: finds the positions at which a blob is split. They depend on the bytes
 * around them and not on their offset, so an insertion changes only the chunk that contains it.
 *
 * <p>A chunk ends where the gear hash of the last 64 bytes begins with 17 zero bits, as in FastCDC
 * (Xia et al., USENIX ATC 2016). The first 512 KiB of a chunk are not searched, so chunks have
 * about 640 KiB, and only a fifth of all bytes passes through the hash.
 *
 * <p>A run of at least 64 KiB of zeros is a hole, and ends the chunk before it. Holes are found by
 * content, so a file has the same id on a file system that stores the zeros.
 */
final class Chunker {
  static final int CHUNK_MIN = 512 << 10;
  static final int CHUNK_MAX = 2 << 20;
  static final int HOLE_MIN = 64 << 10;

  /** The bytes that {@link #chunkEnd} needs to see, unless the blob ends earlier. */
  static final int LOOKAHEAD = CHUNK_MAX + HOLE_MIN;

  private static final int ZERO_BITS = 17;
  private static final long[] GEAR = gear();
  private static final byte[] ZEROS = new byte[HOLE_MIN];

  private Chunker() {}

  /** The first 256 outputs of SplitMix64 with the seed 0. */
  private static long[] gear() {
    long[] gear = new long[256];
    for (int i = 0; i < gear.length; i++) {
      long z = (i + 1) * 0x9e3779b97f4a7c15L;
      z = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
      z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
      gear[i] = z ^ (z >>> 31);
    }
    return gear;
  }

  /**
   * Returns the end of the chunk that starts at {@code from}, or {@code from} if a hole starts
   * there.
   */
  static int chunkEnd(byte[] bytes, int from, int to) {
    int limit = Math.min(holeStart(bytes, from, to), from + CHUNK_MAX);
    // C1 neither hoists the load of the table nor splits a loop, so both are done by hand.
    long[] gear = GEAR;
    long hash = 0;
    int at = from + CHUNK_MIN - Long.SIZE;
    for (int warm = Math.min(limit, from + CHUNK_MIN); at < warm; at++) {
      hash = (hash << 1) + gear[bytes[at] & 0xff];
    }
    while (at < limit) {
      hash = (hash << 1) + gear[bytes[at++] & 0xff];
      if (hash >>> (Long.SIZE - ZERO_BITS) == 0) {
        return at;
      }
    }
    return limit;
  }

  /**
   * Finds the first hole by probing every {@link #HOLE_MIN} bytes. Every hole covers a probe, so
   * most bytes are never read.
   */
  private static int holeStart(byte[] bytes, int from, int to) {
    int end = Math.min(to, from + LOOKAHEAD);
    for (int probe = from + HOLE_MIN - 1; probe < end; probe += HOLE_MIN) {
      int start = probe + 1;
      while (start > from && bytes[start - 1] == 0) {
        start--;
      }
      if (start + HOLE_MIN <= end && zerosEnd(bytes, start, start + HOLE_MIN) == start + HOLE_MIN) {
        return start;
      }
    }
    return to;
  }

  /** The index of the first non-zero byte, or {@code to} if there is none. */
  static int zerosEnd(byte[] bytes, int from, int to) {
    for (int at = from; at < to; at += ZEROS.length) {
      int count = Math.min(ZEROS.length, to - at);
      int found = Arrays.mismatch(bytes, at, at + count, ZEROS, 0, count);
      if (found >= 0) {
        return at + found;
      }
    }
    return to;
  }
}
