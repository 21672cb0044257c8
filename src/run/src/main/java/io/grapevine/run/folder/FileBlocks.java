package io.grapevine.run.folder;

import io.grapevine.files.Blobs;
import io.grapevine.files.Blobs.Extent;
import io.grapevine.files.Blocks;
import io.grapevine.files.TransferProgress;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.run.folder.FolderIndex.Hashed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Turns a file into a blob, and a blob into a file. Neither takes more memory for a large one. */
public final class FileBlocks {
  private static final int READ_SIZE = 256 << 10;

  /** The unit in which file systems have holes. */
  private static final int PAGE = 4096;

  /** A file that keeps changing is read so often, or half as often if it is cut into chunks. */
  private static final int READS_MAX = 8;

  private FileBlocks() {}

  /**
   * Does {@link #hash(OpenFolder, String, long, Blocks.Sink, TransferProgress)} without progress.
   */
  public static @Nullable Hashed hash(
      OpenFolder folder, String name, long sizeMax, Blocks.Sink sink) throws IOException {
    return hash(folder, name, sizeMax, sink, TransferProgress.NONE);
  }

  /**
   * Gives the blocks of a file to a sink, with the content that the file had at some moment.
   *
   * <p>A file that keeps its stamp is read once. Otherwise the same range is read again, and counts
   * if it has not changed: so a log that grows goes with the length that it had when it was opened.
   * The stamp of the result is then an old one, which no index will match again.
   *
   * @return null if it is absent, no file or larger than {@code sizeMax}, or was being rewritten
   *     during each of several reads
   */
  public static @Nullable Hashed hash(
      OpenFolder folder, String name, long sizeMax, Blocks.Sink sink, TransferProgress progress)
      throws IOException {
    for (int reads = 0; reads < READS_MAX; ) {
      FileStamp stamp = folder.stamp(name);
      if (stamp == null || !stamp.isFile()) {
        return null;
      }
      try (FileChannel channel = folder.read(name)) {
        // The stamp was taken by path, so it may be that of another file.
        long size = channel.size();
        if (size > sizeMax) {
          return null;
        }
        BlobId content =
            read(
                channel,
                size,
                new Blobs.Output(sink),
                reads == 0 ? progress : TransferProgress.NONE);
        if (content.size() == size
            && (stamp.equals(folder.stamp(name))
                || content.equals(
                    read(channel, size, new Blobs.Output(Digest::of), TransferProgress.NONE)))) {
          return new Hashed(stamp, content);
        }
        reads += size > Blobs.UNCUT_MAX ? 2 : 1;
      }
    }
    return null;
  }

  /** The blob is shorter if the file has shrunk. */
  private static BlobId read(
      FileChannel channel, long size, Blobs.Output blob, TransferProgress progress)
      throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(size, READ_SIZE));
    for (long at = 0; at < size; at += buffer.position()) {
      buffer.clear().limit((int) Math.min(size - at, READ_SIZE));
      if (channel.read(buffer, at) < 0) {
        break;
      }
      blob.write(buffer.array(), 0, buffer.position());
      progress.advance(buffer.position());
    }
    return blob.finish();
  }

  /**
   * Makes a file equal to a blob. Zeros are not written, so they become holes where the file system
   * has them.
   *
   * @param present what the file has now; null if it is empty or unknown. The chunks that are in
   *     their place already are not written again
   */
  public static void write(FileChannel channel, @Nullable BlobId present, BlobId id, Blocks blocks)
      throws IOException {
    Blobs.Extents wanted = new Blobs.Extents(blocks, id);
    Blobs.Extents old = present == null ? null : new Blobs.Extents(blocks, present);
    long oldSize = present == null ? 0 : present.size();
    long length = channel.size();
    for (long at = 0; at < id.size(); ) {
      Extent extent = wanted.at(at);
      at = extent.end();
      try {
        if (old != null
            && extent.offset() < Math.min(oldSize, length)
            && old.at(extent.offset()).equals(extent)) {
          continue;
        }
      } catch (IOException indexEvicted) {
        old = null;
      }
      // Java cannot punch a hole. The file is cut off there, and the rest is written anew.
      if (extent.offset() < length && (extent.block() == null || old == null)) {
        length = extent.offset();
        channel.truncate(length);
      }
      if (extent.block() != null) {
        byte[] block = Blobs.readBlock(blocks, extent.block());
        write(channel, block, extent.offset(), extent.offset() >= length);
      }
    }
    length = channel.size();
    if (length > id.size()) {
      channel.truncate(id.size());
    } else if (length < id.size()) {
      write(channel, new byte[1], id.size() - 1, false);
    }
  }

  private static void write(FileChannel channel, byte[] block, long offset, boolean skipsZeros)
      throws IOException {
    int start = 0;
    int page = Math.floorMod(-offset, PAGE);
    for (; skipsZeros && page + PAGE <= block.length; page += PAGE) {
      if (block[page] == 0 && Blobs.zerosEnd(block, page, page + PAGE) == page + PAGE) {
        writeFully(channel, ByteBuffer.wrap(block, start, page - start), offset);
        start = page + PAGE;
      }
    }
    writeFully(channel, ByteBuffer.wrap(block, start, block.length - start), offset);
  }

  private static void writeFully(FileChannel channel, ByteBuffer bytes, long offset)
      throws IOException {
    while (bytes.hasRemaining()) {
      channel.write(bytes, offset + bytes.position());
    }
  }

  /** Works on small files side by side in their order, and then likewise on the large ones. */
  public static <T> void forEachFile(List<T> files, ToLongFunction<T> size, Parallel.Task<T> task)
      throws IOException {
    long large = Blobs.UNCUT_MAX;
    Parallel.forEach(files.stream().filter(it -> size.applyAsLong(it) <= large).toList(), task);
    Parallel.forEach(files.stream().filter(it -> size.applyAsLong(it) > large).toList(), task);
  }

  /** The size of a blob without its holes, which is the room that its file takes. */
  public static long sizeOnDisk(BlobId content, Blocks blocks) throws IOException {
    Blobs.Extents extents = new Blobs.Extents(blocks, content);
    long size = 0;
    for (long at = 0; at < content.size(); ) {
      Parallel.checkInterrupt();
      Extent extent = extents.at(at);
      size += extent.block() == null ? 0 : extent.size();
      at = extent.end();
    }
    return size;
  }
}
