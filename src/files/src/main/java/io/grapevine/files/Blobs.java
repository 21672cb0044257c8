package io.grapevine.files;

import io.grapevine.coordination.JobFiles;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads blobs, with a few megabytes on the heap whatever their size.
 *
 * <p>A blob of up to 1 MiB is one block. A larger one is cut by the {@link Chunker}, and its index
 * lists the parts: chunks, holes, or further indexes if there are more than 1 024 of them. A hole
 * has a size and no block.
 */
public final class Blobs {
  /** The size of the largest blob that is stored as a single block, in bytes. */
  public static final int UNCUT_MAX = 1 << 20;

  /** Bytes of an encoded id: the digest, the size and the size of the index. */
  public static final int ID_SIZE = JobFiles.REFERENCE_SIZE;

  private static final int PARTS_MAX = 1024;
  private static final int LEVELS_MAX = 4;

  /** The all-zero digest that marks a hole in an index. No known content hashes to it. */
  private static final Digest HOLE = Digest.ofDigest(new byte[Digest.SIZE_BYTES]);

  /**
   * A range of a blob that is one block or one hole.
   *
   * @param block null for a hole, which reads as zeros
   */
  public record Extent(long offset, long size, @Nullable BlobId block) {
    /** The offset of the next extent. */
    public long end() {
      return offset + size;
    }
  }

  private Blobs() {}

  /** Stores the whole content of a stream, without closing it. */
  public static BlobId write(Blocks.Sink sink, InputStream content) throws IOException {
    Output output = new Output(sink);
    content.transferTo(output);
    return output.finish();
  }

  /**
   * Opens a stream over a blob, which is not thread-safe. A read throws if a block is missing, or
   * if its size differs from the one in the index.
   */
  public static InputStream read(Blocks blocks, BlobId id) {
    Extents extents = new Extents(blocks, id);
    Bytes.Source source =
        new Bytes.Source() {
          private @Nullable BlobId loaded;
          private byte[] bytes = new byte[0];

          @Override
          public byte[] read(long at) throws IOException {
            Extent extent = extents.at(at);
            int count = (int) Math.min(extent.end() - at, Bytes.PIECE_MAX);
            if (extent.block() == null) {
              return new byte[count];
            }
            if (!extent.block().equals(loaded)) {
              bytes = readBlock(blocks, extent.block());
              loaded = extent.block();
            }
            int from = (int) (at - extent.offset());
            return Arrays.copyOfRange(bytes, from, from + count);
          }
        };
    return Bytes.of(source, id.size()).stream();
  }

  /**
   * Reads one block.
   *
   * @throws IOException if it is missing, or has another size than its id says
   */
  public static byte[] readBlock(Blocks blocks, BlobId id) throws IOException {
    byte[] block = blocks.read(id.digest());
    if (block.length != id.size()) {
      throw new IOException("the blocks of " + id + " do not fit its size");
    }
    return block;
  }

  /** The index of the first non-zero byte in the range, or {@code to} if there is none. */
  public static int zerosEnd(byte[] bytes, int from, int to) {
    return Chunker.zerosEnd(bytes, from, to);
  }

  /** Encodes an id in the binary form that indexes use. */
  public static byte[] encode(BlobId id) {
    ByteBuffer out = ByteBuffer.allocate(ID_SIZE);
    putId(out, id);
    return out.array();
  }

  /**
   * Decodes the output of {@link #encode}.
   *
   * @throws IOException unless it is the id of a blob of this size
   */
  public static BlobId decode(byte[] encoded, long size) throws IOException {
    List<Extent> parts = parts(encoded, 0, size);
    BlobId id = parts.size() == 1 ? parts.getFirst().block() : null;
    if (id == null) {
      throw malformed();
    }
    return id;
  }

  static void putId(ByteBuffer out, BlobId id) {
    out.put(id.digest().toBytes()).putLong(id.size()).putInt(id.indexSize());
  }

  static BlobId getId(ByteBuffer in) {
    return new BlobId(getDigest(in), in.getLong(), in.getInt());
  }

  static Digest getDigest(ByteBuffer in) {
    byte[] digest = new byte[Digest.SIZE_BYTES];
    in.get(digest);
    return Digest.ofDigest(digest);
  }

  /**
   * Parses an index whose blob starts at this offset. Each extent may itself refer to another
   * index.
   */
  static List<Extent> parts(byte[] index, long offset, long size) throws IOException {
    if (index.length % ID_SIZE != 0 || index.length > PARTS_MAX * ID_SIZE) {
      throw malformed();
    }
    List<Extent> parts = new ArrayList<>();
    long at = offset;
    for (ByteBuffer in = ByteBuffer.wrap(index); in.hasRemaining(); at = parts.getLast().end()) {
      Digest digest = getDigest(in);
      long length = in.getLong();
      int indexSize = in.getInt();
      if (length <= 0 || length > size) {
        throw malformed();
      }
      try {
        BlobId part = digest.equals(HOLE) ? null : new BlobId(digest, length, indexSize);
        parts.add(new Extent(at, length, part));
      } catch (IllegalArgumentException outOfRange) {
        throw malformed();
      }
    }
    if (at != offset + size) {
      throw malformed();
    }
    return parts;
  }

  private static IOException malformed() {
    return new IOException("The index of a file is malformed.");
  }

  /**
   * Finds the extents of a blob. It caches the indexes on the path to the last extent found, so a
   * sequential pass reads each index once. Not thread-safe.
   */
  public static final class Extents {
    private final Blocks blocks;
    private final BlobId id;
    private final Deque<List<Extent>> levels = new ArrayDeque<>();

    public Extents(Blocks blocks, BlobId id) {
      this.blocks = blocks;
      this.id = id;
      levels.push(List.of(new Extent(0, id.size(), id)));
    }

    /**
     * The extent with the byte at this offset.
     *
     * @throws IOException if an index is missing or malformed
     */
    public Extent at(long offset) throws IOException {
      Objects.checkIndex(offset, id.size());
      while (offset < levels.getFirst().getFirst().offset()
          || offset >= levels.getFirst().getLast().end()) {
        levels.pop();
      }
      while (true) {
        Extent found = find(levels.getFirst(), offset);
        BlobId part = found.block();
        if (part == null || !part.hasIndex()) {
          return found;
        }
        if (levels.size() > LEVELS_MAX) {
          throw malformed();
        }
        levels.push(parts(readBlock(blocks, part.block()), found.offset(), found.size()));
      }
    }

    private static Extent find(List<Extent> parts, long offset) {
      int low = 0;
      for (int high = parts.size() - 1; low < high; ) {
        int middle = (low + high) >>> 1;
        if (parts.get(middle).end() <= offset) {
          low = middle + 1;
        } else {
          high = middle;
        }
      }
      return parts.get(low);
    }
  }

  /** A stream that splits its input into blocks. It is not thread-safe, and needs no closing. */
  public static final class Output extends OutputStream {
    private static final int BUFFER_MAX = 2 * Chunker.LOOKAHEAD;

    /** The index that is being filled at one level of the blob. */
    private static final class Level {
      final ByteBuffer index = ByteBuffer.allocate(PARTS_MAX * ID_SIZE);
      long size;
    }

    private final Blocks.Sink sink;
    private final Blocks.Sink indexes;
    private final List<Level> levels = new ArrayList<>();
    private byte[] buffer = new byte[0];
    private int filled;
    private long size;

    /** The length of the unfinished hole that precedes the buffer. */
    private long hole;

    public Output(Blocks.Sink sink) {
      this(sink, sink);
    }

    /** Gives the chunks to one sink and the indexes to another. */
    public Output(Blocks.Sink chunks, Blocks.Sink indexes) {
      this.sink = chunks;
      this.indexes = indexes;
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      Objects.checkFromIndexSize(offset, length, bytes.length);
      if (size + length > BlobId.SIZE_MAX) {
        throw new IOException("a file has at most 512 GiB");
      }
      size += length;
      for (int at = offset, end = offset + length; at < end; ) {
        if (hole > 0 && filled == 0) {
          int zeros = Chunker.zerosEnd(bytes, at, end) - at;
          hole += zeros;
          at += zeros;
        }
        int count = Math.min(end - at, BUFFER_MAX - filled);
        if (filled + count > buffer.length) {
          buffer =
              Arrays.copyOf(buffer, Math.clamp(4L * buffer.length, filled + count, BUFFER_MAX));
        }
        System.arraycopy(bytes, at, buffer, filled, count);
        filled += count;
        at += count;
        if (filled == BUFFER_MAX) {
          cut(Chunker.LOOKAHEAD);
        }
      }
    }

    /** Emits chunks and holes as long as the buffer holds at least {@code least} bytes. */
    private void cut(int least) throws IOException {
      int start = 0;
      while (filled - start >= least) {
        endHole();
        int end = Chunker.chunkEnd(buffer, start, filled);
        if (end > start) {
          add(0, sink.write(Arrays.copyOfRange(buffer, start, end)), end - start, 0);
        } else {
          end = Chunker.zerosEnd(buffer, start, filled);
          hole = (long) end - start;
        }
        start = end;
      }
      filled -= start;
      System.arraycopy(buffer, start, buffer, 0, filled);
    }

    private void endHole() throws IOException {
      if (hole > 0) {
        add(0, HOLE, hole, 0);
        hole = 0;
      }
    }

    private void add(int height, Digest digest, long length, int indexSize) throws IOException {
      if (height == levels.size()) {
        levels.add(new Level());
      }
      Level level = levels.get(height);
      if (!level.index.hasRemaining()) {
        passUp(height);
      }
      level.index.put(digest.toBytes()).putLong(length).putInt(indexSize);
      level.size += length;
    }

    private void passUp(int height) throws IOException {
      BlobId index = writeIndex(levels.get(height));
      add(height + 1, index.digest(), index.size(), index.indexSize());
    }

    private BlobId writeIndex(Level level) throws IOException {
      byte[] index = Arrays.copyOf(level.index.array(), level.index.position());
      BlobId id = new BlobId(indexes.write(index), level.size, index.length);
      level.index.clear();
      level.size = 0;
      return id;
    }

    /** Writes the last chunks and the index. Call it once, at the end. */
    public BlobId finish() throws IOException {
      if (size <= UNCUT_MAX) {
        return new BlobId(sink.write(Arrays.copyOf(buffer, filled)), size);
      }
      cut(1);
      endHole();
      for (int height = 0; height < levels.size() - 1; height++) {
        passUp(height);
      }
      return writeIndex(levels.getLast());
    }
  }
}
