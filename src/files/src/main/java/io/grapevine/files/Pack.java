package io.grapevine.files;

import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * A file to which blocks are appended, and its index file. Safe for use by many threads.
 *
 * <p>A record of the pack is the SHA-256 of a block, its length, the CRC-32 of its bytes, and the
 * bytes. An entry of the index is a digest, an offset, a length, and the CRC-32 of these. Numbers
 * have four bytes and are big-endian. An entry with the length -1 withdraws a damaged record.
 *
 * <p>A record is entered in the index only after the pack has been synced. So a loss of power can
 * damage only the records after the last entry, and {@link #recover} checks these by their digests.
 * The index needs no sync of its own: if it is lost, the same check rebuilds it.
 *
 * <p>It uses {@link RandomAccessFile}, because an interrupt of one thread would close a {@code
 * FileChannel} for all.
 */
final class Pack {
  static final String SUFFIX = ".pack";
  static final int HEADER_SIZE = Digest.SIZE_BYTES + 2 * Integer.BYTES;

  /** A pack is full once it reaches this size or {@link #RECORDS_FULL} records. */
  private static final int SIZE_FULL = 32 << 20;

  private static final int RECORDS_FULL = 16_384;

  private static final int ENTRY_SIZE = Digest.SIZE_BYTES + 3 * Integer.BYTES;
  private static final int WITHDRAWN = -1;

  /** The place of a block, whose header begins at {@code offset}. */
  record Entry(Digest digest, int offset, int length) {
    int end() {
      return offset + HEADER_SIZE + length;
    }
  }

  final int number;
  final String account;
  private final File file;
  private final File index;

  // All guarded by this.
  private final List<Entry> unsynced = new ArrayList<>();
  private final List<Entry> unindexed = new ArrayList<>();
  private @Nullable RandomAccessFile handle;
  private long position;
  private long indexSize;
  private int records;

  private volatile int size;
  private volatile boolean isWritable;

  /**
   * @param account is part of the file's name
   */
  Pack(Path folder, int number, String account) {
    this.number = number;
    this.account = account;
    this.file = folder.resolve(number + "-" + account + SUFFIX).toFile();
    this.index = folder.resolve(number + "-" + account + ".index").toFile();
  }

  Path path() {
    return file.toPath();
  }

  /** The total size of the records in bytes, including garbage. */
  int size() {
    return size;
  }

  /** Creates the file, and returns false if it exists. Only a new pack is ever appended to. */
  synchronized boolean create() throws IOException {
    isWritable = file.createNewFile();
    var _ = isWritable && index.delete();
    return isWritable;
  }

  synchronized boolean hasRoom() {
    return isWritable && size < SIZE_FULL && records < RECORDS_FULL;
  }

  /** Lists the blocks of a pack that an earlier process has written. */
  synchronized List<Entry> recover() {
    Map<Integer, Entry> entries = new LinkedHashMap<>();
    long length = file.length();
    try (InputStream in = new BufferedInputStream(new FileInputStream(index))) {
      byte[] bytes = new byte[ENTRY_SIZE];
      while (in.readNBytes(bytes, 0, ENTRY_SIZE) == ENTRY_SIZE) {
        ByteBuffer fields = ByteBuffer.wrap(bytes).position(Digest.SIZE_BYTES);
        Entry entry = new Entry(digestAtStart(bytes), fields.getInt(), fields.getInt());
        if (fields.getInt() != checksum(bytes, 0, ENTRY_SIZE - Integer.BYTES)) {
          break;
        }
        indexSize += ENTRY_SIZE;
        if (entry.length() == WITHDRAWN) {
          entries.remove(entry.offset());
        } else if (entry.end() <= length) {
          entries.put(entry.offset(), entry);
          size = Math.max(size, entry.end());
        }
      }
    } catch (IOException _) {
      // The records are checked one by one instead.
    }
    if (size < length) {
      recoverTail();
    }
    size = (int) Math.min(length, Integer.MAX_VALUE);
    unsynced.forEach(entry -> entries.put(entry.offset(), entry));
    return List.copyOf(entries.values());
  }

  private void recoverTail() {
    try (var in = new DataInputStream(new BufferedInputStream(new FileInputStream(file)))) {
      in.skipNBytes(size);
      byte[] header = new byte[HEADER_SIZE];
      while (true) {
        in.readFully(header);
        int length = ByteBuffer.wrap(header).getInt(Digest.SIZE_BYTES);
        if (length < 0 || length > BlobId.BLOCK_SIZE) {
          return;
        }
        Entry entry = new Entry(digestAtStart(header), size, length);
        if (Digest.of(in.readNBytes(length)).equals(entry.digest())) {
          unsynced.add(entry);
        }
        size = entry.end();
      }
    } catch (IOException _) {
      // The file ends here, or cannot be read any further.
    }
  }

  static Digest digestAtStart(byte[] bytes) {
    return Digest.ofDigest(Arrays.copyOf(bytes, Digest.SIZE_BYTES));
  }

  static int checksum(byte[] bytes, int offset, int length) {
    CRC32 crc = new CRC32();
    crc.update(bytes, offset, length);
    return (int) crc.getValue();
  }

  /**
   * @throws NoSuchFileException if the pack has been deleted
   */
  synchronized void read(long at, byte[] target, int offset, int length) throws IOException {
    seek(at).readFully(target, offset, length);
    position = at + length;
  }

  /** Writes beyond {@link #size}. Only one thread at a time may write and commit a record. */
  synchronized void write(long at, byte[] source, int offset, int length) throws IOException {
    seek(at).write(source, offset, length);
    position = at + length;
  }

  private RandomAccessFile seek(long at) throws IOException {
    RandomAccessFile open = handle;
    if (open == null) {
      if (!file.exists()) {
        throw new NoSuchFileException(file.toString());
      }
      open = new RandomAccessFile(file, isWritable ? "rw" : "r");
      handle = open;
      position = 0;
    }
    boolean isThere = position == at;
    position = -1; // unknown if the next call fails
    if (!isThere) {
      open.seek(at);
    }
    return open;
  }

  /** Makes a record that was written at the end part of the pack. */
  synchronized void commit(Entry entry) throws IOException {
    if (!isWritable) {
      throw new IOException("an earlier write to it was lost");
    }
    unsynced.add(entry);
    records++;
    size = entry.end();
  }

  /** Truncates the file to its last committed record. */
  synchronized void rollBack() {
    close();
    if (file.length() > size) {
      try (RandomAccessFile open = new RandomAccessFile(file, "rw")) {
        open.setLength(size);
      } catch (IOException failed) {
        isWritable = false;
      }
    }
  }

  synchronized boolean needsSync() {
    return !unsynced.isEmpty();
  }

  /** Whether the pack has never been fsynced, so that its directory needs an fsync too. */
  synchronized boolean isNew() {
    return indexSize == 0 && unindexed.isEmpty();
  }

  /**
   * Adds the records within the first {@code bytes} bytes, which are now durable, to the index
   * file.
   */
  synchronized void synced(int bytes) {
    unsynced.stream().filter(entry -> entry.end() <= bytes).forEach(unindexed::add);
    unsynced.removeIf(entry -> entry.end() <= bytes);
    writeIndex();
  }

  /**
   * Discards and returns the unsynced records after a failed fsync. They are truncated away,
   * because Linux would keep serving them from the page cache although the disk may not have them.
   */
  synchronized List<Entry> abandonUnsynced() {
    List<Entry> lost = List.copyOf(unsynced);
    unsynced.clear();
    isWritable = false;
    size = lost.isEmpty() ? size : lost.getFirst().offset();
    rollBack();
    return lost;
  }

  /** Records that a block is damaged, so that a restart does not bring it back. */
  synchronized void withdraw(Digest digest, int offset) {
    if (!unsynced.removeIf(entry -> entry.offset() == offset)) {
      unindexed.add(new Entry(digest, offset, WITHDRAWN));
      writeIndex();
    }
  }

  private void writeIndex() {
    ByteBuffer bytes = ByteBuffer.allocate(unindexed.size() * ENTRY_SIZE);
    for (Entry entry : unindexed) {
      int start = bytes.position();
      bytes.put(entry.digest().toBytes()).putInt(entry.offset()).putInt(entry.length());
      bytes.putInt(checksum(bytes.array(), start, ENTRY_SIZE - Integer.BYTES));
    }
    try (RandomAccessFile out = new RandomAccessFile(index, "rw")) {
      out.setLength(indexSize);
      out.seek(indexSize);
      out.write(bytes.array());
      indexSize += bytes.capacity();
      unindexed.clear();
    } catch (IOException _) {
      // The next sync tries again, and a restart finds the records in the pack.
    }
  }

  /** Frees the file descriptor. The next read or write opens the file again. */
  synchronized void close() {
    try (RandomAccessFile _ = handle) {
      handle = null;
    } catch (IOException _) {
      // The next fsync reports any lost write.
    }
  }

  synchronized void delete() {
    close();
    isWritable = false;
    unsynced.clear();
    var _ = index.delete();
    var _ = file.delete();
  }
}
