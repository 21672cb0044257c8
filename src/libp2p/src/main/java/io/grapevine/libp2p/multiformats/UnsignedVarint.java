package io.grapevine.libp2p.multiformats;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/**
 * The unsigned varint encoding used by multiformats (multiformats/unsigned-varint). A value is
 * encoded as little-endian groups of seven bits in at most nine bytes, so the maximum is 2^63 - 1.
 * Only the shortest encoding is valid. Protobuf varints are more lenient and are parsed separately.
 */
public final class UnsignedVarint {

  /** Maximum encoded size of a value in bytes. */
  public static final int MAX_BYTES = 9;

  private UnsignedVarint() {}

  /** Returns the encoded size of {@code value}, from 1 to 9 bytes. */
  public static int sizeOf(long value) {
    requireUnsigned(value);
    return value == 0 ? 1 : (Long.SIZE - Long.numberOfLeadingZeros(value) + 6) / 7;
  }

  /** Appends {@code value}, which must not be negative, at the buffer's position. */
  public static void write(long value, ByteBuffer out) {
    requireUnsigned(value);
    long rest = value;
    while (rest > 0x7f) {
      out.put((byte) (rest | 0x80));
      rest >>>= 7;
    }
    out.put((byte) rest);
  }

  /** Encodes {@code value} into a new array. */
  public static byte[] encode(long value) {
    ByteBuffer out = ByteBuffer.allocate(sizeOf(value));
    write(value, out);
    return out.array();
  }

  /**
   * Reads one value from the buffer.
   *
   * @throws MalformedException if it is truncated, longer than nine bytes or not the shortest form
   */
  public static long read(ByteBuffer in) throws MalformedException {
    int start = in.position();
    long value = 0;
    for (int i = 0; i < MAX_BYTES; i++) {
      if (start + i >= in.limit()) {
        throw new MalformedException("varint is truncated");
      }
      byte next = in.get(start + i);
      value |= (long) (next & 0x7f) << (7 * i);
      if (next >= 0) {
        requireShortest(next, i);
        in.position(start + i + 1);
        return value;
      }
    }
    throw tooLong();
  }

  /**
   * Reads a length prefix from a stream, one byte at a time.
   *
   * @param limit the largest value accepted
   * @throws EOFException if the stream ends before the first byte, which is a normal end of stream
   * @throws MalformedException if the value is above the limit, truncated, longer than nine bytes
   *     or not the shortest form
   */
  public static long read(InputStream in, long limit) throws IOException {
    long value = 0;
    for (int i = 0; i < MAX_BYTES; i++) {
      int next = in.read();
      if (next < 0) {
        throw i == 0
            ? new EOFException("end of stream")
            : new MalformedException("varint is truncated");
      }
      value |= (long) (next & 0x7f) << (7 * i);
      if (next < 0x80) {
        requireShortest(next, i);
        if (value > limit) {
          throw new MalformedException("length " + value + " is above the limit of " + limit);
        }
        return value;
      }
    }
    throw tooLong();
  }

  private static void requireShortest(int last, int index) throws MalformedException {
    if (last == 0 && index > 0) {
      throw new MalformedException("varint is not in its shortest form");
    }
  }

  private static void requireUnsigned(long value) {
    if (value < 0) {
      throw new IllegalArgumentException("a varint cannot be negative: " + value);
    }
  }

  private static MalformedException tooLong() {
    return new MalformedException("varint is longer than " + MAX_BYTES + " bytes");
  }
}
