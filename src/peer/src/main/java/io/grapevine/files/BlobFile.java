package io.grapevine.files;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.job.data.Digest;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.RandomAccessFile;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads a blob's file. The file contains the data, followed by a four-byte checksum for each 128
 * KiB piece, so that a range can be verified without reading the rest. Each checksum is the piece's
 * CRC-32C XORed with the first four bytes of the digest, which also detects a file stored under the
 * wrong name.
 */
public record BlobFile(Path path, Digest digest, long size) implements Bytes.Source {
  /** Size of a checksummed piece. Changing it would make existing files unreadable. */
  static final int PIECE = 128 << 10;

  /** The number of bytes that the kernel copies before the thread yields. */
  private static final int COPY_STEP = 8 << 20;

  private static final Lock YIELD_LOCK = new ReentrantLock(true);
  private static final Logger LOG = LoggerFactory.getLogger(BlobFile.class);

  static int crc(byte[] piece, int length) {
    CRC32C crc = new CRC32C();
    crc.update(piece, 0, length);
    return (int) crc.getValue();
  }

  /**
   * Computes the CRC of each piece in the first {@code size} bytes of a file. Uses a direct buffer
   * to avoid copying to the heap, because a shared file is verified for every job.
   */
  static int[] crcsOf(Path path, long size) throws IOException {
    int[] crcs = new int[Math.toIntExact(Math.ceilDiv(size, PIECE))];
    try (FileChannel file = FileChannel.open(path);
        Arena arena = Arena.ofConfined()) {
      ByteBuffer piece = arena.allocate(Math.min(size, PIECE)).asByteBuffer();
      for (int i = 0; i < crcs.length; i++) {
        yieldProcessor();
        piece.clear().limit((int) Math.min(PIECE, size - (long) i * PIECE));
        while (piece.hasRemaining()) {
          if (file.read(piece) < 0) {
            throw new EOFException(path + " was truncated while it was being read");
          }
        }
        CRC32C crc = new CRC32C();
        crc.update(piece.flip());
        crcs[i] = (int) crc.getValue();
      }
    }
    return crcs;
  }

  /** Builds the checksum trailer for a file whose pieces have the given CRCs. */
  static byte[] trailer(IntStream crcs, Digest digest) {
    int[] checksums = crcs.map(crc -> checksum(crc, digest)).toArray();
    ByteBuffer trailer = ByteBuffer.allocate(Integer.BYTES * checksums.length);
    trailer.asIntBuffer().put(checksums);
    return trailer.array();
  }

  private static int checksum(int crc, Digest digest) {
    return crc ^ HexFormat.fromHexDigits(digest.hex(), 0, 2 * Integer.BYTES);
  }

  private long length() {
    return size + Integer.BYTES * Math.ceilDiv(size, PIECE);
  }

  /** Whether the file exists and has the expected length. */
  boolean exists() {
    return path.toFile().length() == length() && Files.isRegularFile(path);
  }

  /** Verifies all checksums, and deletes the file if it is corrupt. */
  void verify() throws IOException {
    try (InputStream file = Files.newInputStream(path)) {
      file.skipNBytes(size);
      if (Arrays.equals(file.readAllBytes(), trailer(IntStream.of(crcsOf(path, size)), digest))) {
        return;
      }
    }
    Files.deleteIfExists(path);
    throw damage("is damaged");
  }

  /**
   * Lets the kernel copy the data into a new file, and verifies the copy against the stored
   * checksums. On Linux this is copy_file_range(2), so a file system with reflinks, such as XFS,
   * shares the blocks until one of the files is written.
   *
   * @return the CRC of each piece. If this file is missing or the copy does not match, the result
   *     is empty and no copy is left
   */
  Optional<int[]> copyTo(Path target) throws IOException {
    if (!exists()) {
      return Optional.empty();
    }
    byte[] stored;
    try (FileChannel from = FileChannel.open(path);
        FileChannel to = FileChannel.open(target, CREATE_NEW, WRITE)) {
      for (long position = 0; position < size; ) {
        yieldProcessor();
        long count = from.transferTo(position, Math.min(COPY_STEP, size - position), to);
        if (count == 0) {
          throw damage("has the wrong length");
        }
        position += count;
      }
      stored = Channels.newInputStream(from.position(size)).readAllBytes();
    } catch (NoSuchFileException _) {
      return Optional.empty(); // The file has just been deleted.
    }
    int[] crcs = crcsOf(target, size);
    if (!Arrays.equals(stored, trailer(IntStream.of(crcs), digest))) {
      Files.delete(target);
      return Optional.empty();
    }
    return Optional.of(crcs);
  }

  /**
   * Reads to the end of the current piece. On a checksum mismatch the file is deleted, so that it
   * is uploaded or fetched again.
   */
  @Override
  public byte[] read(long position) throws IOException {
    yieldProcessor();
    long index = position / PIECE;
    byte[] piece = new byte[(int) Math.min(PIECE, size - index * PIECE)];
    int expected;
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "r")) {
      if (file.length() != length()) {
        throw damage("has the wrong length");
      }
      file.seek(index * PIECE);
      file.readFully(piece);
      file.seek(size + Integer.BYTES * index);
      expected = file.readInt();
    } catch (FileNotFoundException unopened) {
      // This is not logged, because the file may have been deleted rightly since the read began.
      throw Files.notExists(path)
          ? new DamagedDataException("the file " + digest + " is missing")
          : unopened;
    }
    if (expected != checksum(crc(piece, piece.length), digest)) {
      Files.deleteIfExists(path);
      throw damage("is damaged");
    }
    int offset = (int) (position % PIECE);
    return offset == 0 ? piece : Arrays.copyOfRange(piece, offset, piece.length);
  }

  private DamagedDataException damage(String finding) {
    LOG.error("The file {} {}. Check its disk.", path, finding);
    return new DamagedDataException("the file " + digest + " " + finding);
  }

  /**
   * Yields before each piece of large content is read. Virtual threads are not preempted, so one
   * that hashes or parses would occupy its carrier thread for seconds. A plain yield is not enough,
   * because a hundred yielding threads would delay each heartbeat by a hundred pieces. The fair
   * lock lets only one of them into the run queue at a time.
   */
  @SuppressWarnings("ThreadPriorityCheck") // virtual threads are not preempted
  public static void yieldProcessor() throws InterruptedIOException {
    if (Thread.currentThread().isInterrupted()) {
      throw new InterruptedIOException("interrupted while reading large content");
    }
    if (Thread.currentThread().isVirtual()) {
      YIELD_LOCK.lock();
      try {
        Thread.yield();
      } finally {
        YIELD_LOCK.unlock();
      }
    }
  }
}
