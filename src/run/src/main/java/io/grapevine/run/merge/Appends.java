package io.grapevine.run.merge;

import io.grapevine.files.Blobs;
import io.grapevine.files.Blobs.Extent;
import io.grapevine.files.Blocks;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Arrays;

/**
 * Lets a file grow in place. {@code tail -f} and TensorBoard keep a file open, so they would never
 * see a new version that replaces it by a rename.
 */
final class Appends {
  private Appends() {}

  /**
   * Whether a blob begins with all bytes of a file, and has more. It reads the file once, and of
   * the blob only its index and the block in which the file ends.
   */
  static boolean isPrefix(FileChannel file, BlobId id, Blocks blocks) throws IOException {
    long size = file.size();
    Blobs.Extents extents = new Blobs.Extents(blocks, id);
    for (long at = 0; at < size && size < id.size(); ) {
      Extent extent = extents.at(at);
      BlobId block = extent.block();
      int count = (int) Math.min(Math.min(extent.end(), size) - at, BlobId.BLOCK_SIZE);
      byte[] bytes = read(file, at, count);
      boolean isEqual =
          block == null
              ? Blobs.zerosEnd(bytes, 0, bytes.length) == count
              : extent.end() <= size
                  ? Digest.of(bytes).equals(block.digest())
                  : Arrays.equals(bytes, Arrays.copyOf(Blobs.readBlock(blocks, block), count));
      if (!isEqual) {
        return false;
      }
      at += count;
    }
    return size < id.size();
  }

  /**
   * Writes the bytes of a blob from an offset on into an empty file.
   *
   * @return false, maybe after some bytes, if that part has a hole, which appending would fill
   */
  static boolean writeTail(FileChannel to, BlobId id, long from, Blocks blocks) throws IOException {
    Blobs.Extents extents = new Blobs.Extents(blocks, id);
    for (long at = from; at < id.size(); ) {
      Extent extent = extents.at(at);
      if (extent.block() == null) {
        return false;
      }
      ByteBuffer bytes = ByteBuffer.wrap(Blobs.readBlock(blocks, extent.block()));
      for (bytes.position((int) (at - extent.offset())); bytes.hasRemaining(); ) {
        to.write(bytes);
      }
      at = extent.end();
    }
    return true;
  }

  /** Adds a tail to a file. After a failure, such as a full disk, the file is as it was. */
  static void append(FileChannel file, FileChannel tail) throws IOException {
    long size = file.size();
    try {
      for (long done = 0, count = 1; count > 0; done += count) {
        count = file.transferFrom(tail, size + done, tail.size() - done);
      }
    } catch (IOException failed) {
      file.truncate(size);
      throw failed;
    }
  }

  /** Reads a range of a file. The array is shorter if the file ends before the range does. */
  static byte[] read(FileChannel file, long offset, int length) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    while (bytes.hasRemaining()) {
      if (file.read(bytes, offset + bytes.position()) < 0) {
        return Arrays.copyOf(bytes.array(), bytes.position());
      }
    }
    return bytes.array();
  }
}
