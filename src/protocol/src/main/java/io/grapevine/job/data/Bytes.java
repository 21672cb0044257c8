package io.grapevine.job.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An immutable byte sequence. Small instances are held on the heap and compared by content. Large
 * instances are read in chunks from a {@link Source}, and are equal only if they have the same
 * source and size.
 */
public final class Bytes {
  /**
   * The size up to which a payload or result stays on the heap, and the maximum chunk size for
   * reading a larger one.
   */
  public static final int MAX_PIECE = 128 << 10;

  /** The maximum number of bytes that {@link #array} reads from a source. */
  public static final int MAX_ARRAY = 32 << 20;

  private static final byte[] NONE = {};

  private final byte[] content;
  private final @Nullable Source source;
  private final long size;
  private volatile boolean isDamaged;

  /** Provides bytes that are stored outside the heap. Implementations must be thread-safe. */
  @FunctionalInterface
  public interface Source {
    /**
     * Reads 1 to {@link #MAX_PIECE} bytes, starting at a position that must be less than the size.
     *
     * @throws DamagedDataException if the stored bytes differ from those that were written
     */
    byte[] read(long position) throws IOException;
  }

  private Bytes(byte[] content, @Nullable Source source, long size) {
    this.content = content;
    this.source = source;
    this.size = size;
  }

  /** Wraps the array without copying it. The caller must not modify it afterwards. */
  public static Bytes wrap(byte[] content) {
    return new Bytes(content, null, content.length);
  }

  /** Returns a view of the first {@code size} bytes of a source. */
  public static Bytes of(Source source, long size) {
    return new Bytes(NONE, source, size);
  }

  /** Returns a placeholder for bytes of which only the size is known. Reading it fails. */
  public static Bytes absent(long size) {
    return of(
        _ -> {
          throw new IOException("these bytes were not loaded");
        },
        size);
  }

  /**
   * Returns a placeholder for stored bytes that are known to be damaged. Reading it fails with the
   * given message.
   */
  public static Bytes damaged(String message) {
    Bytes bytes =
        of(
            _ -> {
              throw new DamagedDataException(message);
            },
            1);
    bytes.isDamaged = true;
    return bytes;
  }

  /** Number of bytes. */
  public long size() {
    return size;
  }

  /** Returns the number of bytes held on the heap, which is either the full size or 0. */
  public int heapSize() {
    return content.length;
  }

  /** The source of the bytes, or null if they are on the heap. */
  public @Nullable Source source() {
    return source;
  }

  /**
   * Whether an earlier read found these bytes damaged. Large instances are verified as they are
   * read.
   */
  public boolean isDamaged() {
    return isDamaged;
  }

  /** Whether the size exceeds {@link #MAX_PIECE} bytes. */
  public boolean isLarge() {
    return size > MAX_PIECE;
  }

  /**
   * Returns all bytes as an array, which the caller must not modify. Prefer {@link #stream} for
   * data that may be large.
   *
   * @throws IllegalStateException if a source has more than {@link #MAX_ARRAY} bytes
   * @throws UncheckedIOException if the source cannot be read
   */
  public byte[] array() {
    if (source == null) {
      return content;
    }
    if (size > MAX_ARRAY) {
      throw new IllegalStateException(size + " bytes exceed the maximum array size; use stream()");
    }
    byte[] all = new byte[(int) size];
    try {
      stream().readNBytes(all, 0, all.length);
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
    return all;
  }

  /** Decodes the bytes as UTF-8, subject to the same limits as {@link #array}. */
  public String text() {
    return new String(array(), UTF_8);
  }

  /**
   * Opens a stream over bytes of any size. Skipping performs no I/O, and the stream need not be
   * closed.
   */
  public InputStream stream() {
    return source == null ? new ByteArrayInputStream(content) : new Pieces();
  }

  /** Passes the bytes to the consumer in chunks, so they need not fit on the heap. */
  public void forEachPiece(Consumer<byte[]> consumer) throws IOException {
    for (long position = 0; position < size; ) {
      byte[] piece = pieceAt(position);
      consumer.accept(piece);
      position += piece.length;
    }
  }

  /**
   * Reads 1 to {@link #MAX_PIECE} bytes, starting at a position that must be less than the size.
   */
  public byte[] pieceAt(long position) throws IOException {
    try {
      byte[] piece =
          source == null ? slice(position, position + MAX_PIECE).content : source.read(position);
      return piece.length > size - position ? Arrays.copyOf(piece, (int) (size - position)) : piece;
    } catch (DamagedDataException damage) {
      isDamaged = true;
      throw damage;
    }
  }

  /**
   * Returns the bytes between {@code from} (inclusive) and {@code to} (exclusive), which may exceed
   * the size.
   */
  public Bytes slice(long from, long to) {
    long end = Math.min(to, size);
    Objects.checkFromToIndex(from, end, size);
    if (end - from == size) {
      return this;
    }
    return source == null
        ? wrap(Arrays.copyOfRange(content, (int) from, (int) end))
        : of(position -> pieceAt(from + position), end - from);
  }

  /** Concatenates these bytes with {@code next}. A large result is a view, not a copy. */
  public Bytes followedBy(Bytes next) {
    if (size == 0 || next.size == 0) {
      return size == 0 ? next : this;
    }
    Bytes both = of(at -> at < size ? pieceAt(at) : next.pieceAt(at - size), size + next.size);
    return both.isLarge() ? both : wrap(both.array());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Bytes bytes
        && size == bytes.size
        && Objects.equals(source, bytes.source)
        && Arrays.equals(content, bytes.content);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(content) + Objects.hashCode(source);
  }

  /** Returns up to the first 16 bytes in lower-case hexadecimal, if they are on the heap. */
  @Override
  public String toString() {
    int shown = Math.min(content.length, 16);
    return HexFormat.of().formatHex(content, 0, shown) + (shown < size ? "…" : "");
  }

  /** A stream that keeps only the current chunk on the heap. */
  private final class Pieces extends InputStream {
    private InputStream piece = InputStream.nullInputStream();
    private long next;

    @Override
    public int read() throws IOException {
      return current().read();
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      return length == 0 ? 0 : current().read(target, offset, length);
    }

    /**
     * Writes full chunks, because the inherited method would make a system call for every 16 KiB.
     */
    @Override
    public long transferTo(OutputStream out) throws IOException {
      long count = piece.transferTo(out) + size - next;
      while (next < size) {
        byte[] bytes = pieceAt(next);
        next += bytes.length;
        out.write(bytes);
      }
      return count;
    }

    private InputStream current() throws IOException {
      if (piece.available() == 0 && next < size) {
        byte[] bytes = pieceAt(next);
        next += bytes.length;
        piece = new ByteArrayInputStream(bytes);
      }
      return piece;
    }

    @Override
    public long skip(long count) throws IOException {
      long skipped = piece.skip(count);
      long further = Math.clamp(count - skipped, 0, size - next);
      next += further;
      return skipped + further;
    }
  }
}
