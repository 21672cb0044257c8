package io.grapevine.run.console;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/**
 * A piece of one output, in the form that Docker uses for the same purpose: the file descriptor (1
 * or 2), three zeros, the length in four bytes (big-endian), and the bytes. An empty record is a
 * heartbeat. The object is a buffer that is used again, so a gigabyte of output makes no garbage.
 */
public final class OutputRecord {
  private static final int HEADER = 8;

  /** Most bytes of a record. With its header, it fits into one frame of a channel. */
  public static final int BODY_MAX = (64 << 10) - HEADER;

  private final byte[] bytes = new byte[HEADER + BODY_MAX];
  private final ByteBuffer header = ByteBuffer.wrap(bytes);
  private StandardStream stream = StandardStream.STDOUT;
  private int length;

  /** Fills a range of an array completely. */
  public interface Source {
    void readFully(byte[] into, int offset, int length) throws IOException;
  }

  public StandardStream stream() {
    return stream;
  }

  public int length() {
    return length;
  }

  /** Takes the next {@code available} bytes of a source, or as many as fit. */
  public OutputRecord fill(StandardStream of, long available, Source source) throws IOException {
    stream = of;
    length = (int) Math.min(available, BODY_MAX);
    source.readFully(bytes, HEADER, length);
    return this;
  }

  /** Makes this record a heartbeat. */
  OutputRecord clear() {
    stream = StandardStream.STDOUT;
    length = 0;
    return this;
  }

  /**
   * Reads the next record.
   *
   * @return false at the end of the input
   * @throws IOException also if the record is malformed or incomplete
   */
  public boolean readFrom(InputStream in) throws IOException {
    int count = in.readNBytes(bytes, 0, HEADER);
    if (count == 0) {
      return false;
    }
    int descriptor = Integer.reverseBytes(header.getInt(0));
    length = header.getInt(Integer.BYTES);
    if (count < HEADER || descriptor < 1 || descriptor > 2 || length < 0 || length > BODY_MAX) {
      throw new IOException("a record of the output is malformed");
    }
    stream = descriptor == 1 ? StandardStream.STDOUT : StandardStream.STDERR;
    if (in.readNBytes(bytes, HEADER, length) < length) {
      throw new EOFException("the output ends within a record");
    }
    return true;
  }

  /** Writes header and bytes in one call. */
  public void writeTo(OutputStream out) throws IOException {
    header.putInt(0, Integer.reverseBytes(stream.descriptor())).putInt(Integer.BYTES, length);
    out.write(bytes, 0, HEADER + length);
  }

  /** Writes the bytes alone. */
  public void writeBodyTo(OutputStream out) throws IOException {
    out.write(bytes, HEADER, length);
  }
}
