package io.grapevine.files;

import static io.grapevine.job.BlobId.BLOCK_SIZE;

import io.grapevine.job.BlobId;
import io.grapevine.job.Bytes;
import io.grapevine.job.Digest;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/** Writes and reads blobs. Each stream has one block on the heap, and is for one thread. */
public final class Blobs {
  private Blobs() {}

  /** Stores all that a stream gives. It does not close the stream. */
  public static BlobId write(Blocks.Sink sink, InputStream content) throws IOException {
    Output output = new Output(sink);
    content.transferTo(output);
    return output.finish();
  }

  /** Reads a blob. A read throws if its block is missing, or has another size than the id says. */
  public static InputStream read(Blocks blocks, BlobId id) throws IOException {
    List<BlobId> all = blocks(blocks, id);
    Bytes.Source source =
        new Bytes.Source() {
          private int loaded = -1;
          private Bytes block = Bytes.wrap(new byte[0]);

          @Override
          public byte[] read(long at) throws IOException {
            int number = (int) (at / BLOCK_SIZE);
            if (number != loaded) {
              block = Bytes.wrap(readBlock(blocks, all.get(number)));
              loaded = number;
            }
            return block.slice(at % BLOCK_SIZE, at % BLOCK_SIZE + Bytes.PIECE_MAX).array();
          }
        };
    return Bytes.of(source, id.size()).stream();
  }

  /**
   * The blocks with the content, in order; at least one. It reads only the index.
   *
   * @throws IOException if the index is missing, or does not fit the size
   */
  public static List<BlobId> blocks(Blocks blocks, BlobId id) throws IOException {
    if (!id.hasIndex()) {
      return List.of(id);
    }
    byte[] index = readBlock(blocks, index(id));
    List<BlobId> all = new ArrayList<>();
    for (int at = 0; at < index.length; at += Digest.SIZE_BYTES) {
      Digest digest = Digest.ofDigest(Arrays.copyOfRange(index, at, at + Digest.SIZE_BYTES));
      all.add(new BlobId(digest, Math.min(BLOCK_SIZE, id.size() - (long) all.size() * BLOCK_SIZE)));
    }
    return all;
  }

  /** The block with the index of a blob that has one. */
  public static BlobId index(BlobId id) {
    return new BlobId(id.digest(), Math.ceilDiv(id.size(), BLOCK_SIZE) * Digest.SIZE_BYTES);
  }

  public static byte[] readBlock(Blocks blocks, BlobId id) throws IOException {
    byte[] block = blocks.read(id.digest());
    if (block.length != id.size()) {
      throw new IOException("the blocks of " + id + " do not fit its size");
    }
    return block;
  }

  /** Cuts what is written into blocks. It needs no closing. */
  public static final class Output extends OutputStream {
    private final Blocks.Sink sink;
    private final ByteArrayOutputStream index = new ByteArrayOutputStream();
    private byte[] block = new byte[0];
    private int filled;
    private long size;

    public Output(Blocks.Sink sink) {
      this.sink = sink;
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
      for (int done = 0; done < length; ) {
        if (filled == BLOCK_SIZE) {
          index.writeBytes(sink.write(block).toBytes());
          filled = 0;
        }
        int count = Math.min(length - done, BLOCK_SIZE - filled);
        if (filled + count > block.length) {
          block = Arrays.copyOf(block, Math.clamp(2L * block.length, filled + count, BLOCK_SIZE));
        }
        System.arraycopy(bytes, offset + done, block, filled, count);
        filled += count;
        done += count;
      }
      size += length;
    }

    /** Writes the last block and the index. Call it once, at the end. */
    public BlobId finish() throws IOException {
      Digest last = sink.write(filled == block.length ? block : Arrays.copyOf(block, filled));
      if (index.size() == 0) {
        return new BlobId(last, size);
      }
      index.writeBytes(last.toBytes());
      return new BlobId(sink.write(index.toByteArray()), size);
    }
  }
}
