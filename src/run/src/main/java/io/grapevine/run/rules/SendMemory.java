package io.grapevine.run.rules;

import io.grapevine.run.folder.FileStamp;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Remembers what the last run of a project sent and left out, so that the next one can say what has
 * changed. It is a set of facts such as "this path was named as left out", each stored as a hash of
 * 64 bits, which needs no parsing. Losing it does no harm, so it is not synced to disk.
 */
public final class SendMemory {
  /** What can be remembered about a path. */
  enum Fact {
    /** The file is no private key, so it need not be opened again. */
    FILE_INSPECTED,
    FOLDER_HAD_FILES,
    NAMED
  }

  private final long[] earlier;
  private long[] now = new long[256];
  private int count;

  private SendMemory(long[] earlier) {
    this.earlier = earlier;
  }

  /** Returns the memory of a project that has never been sent. */
  public static SendMemory empty() {
    return new SendMemory(new long[0]);
  }

  /** Reads what {@link #save} wrote. The file need not exist. */
  public static SendMemory load(Path file) throws IOException {
    try {
      ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
      long[] hashes = new long[bytes.remaining() / Long.BYTES];
      bytes.asLongBuffer().get(hashes);
      return new SendMemory(hashes);
    } catch (NoSuchFileException first) {
      return empty();
    }
  }

  /** Replaces the file with the facts that were recorded since this object was created. */
  public void save(Path file) {
    Arrays.sort(now, 0, count);
    ByteBuffer bytes = ByteBuffer.allocate(count * Long.BYTES);
    bytes.asLongBuffer().put(now, 0, count);
    try {
      Files.write(file, bytes.array());
    } catch (IOException _) {
      // A full disk must not fail the run. The next one only repeats what this one has said.
    }
  }

  /** Notes that a text has been shown to the user, and returns whether the last run did not. */
  public boolean isNews(String text) {
    return !record(Fact.NAMED, text, 0);
  }

  /** Records a fact for the next run, and returns whether the last run recorded it too. */
  boolean record(Fact fact, String path, long detail) {
    if (count == now.length) {
      now = Arrays.copyOf(now, 2 * count);
    }
    long hash = hash(fact, path, detail);
    now[count++] = hash;
    return Arrays.binarySearch(earlier, hash) >= 0;
  }

  /** Whether the last run recorded a fact. */
  boolean knows(Fact fact, String path, long detail) {
    return Arrays.binarySearch(earlier, hash(fact, path, detail)) >= 0;
  }

  /** Returns a detail that changes whenever the file does. */
  static long detail(FileStamp stamp) {
    return mix(mix(mix(stamp.size(), stamp.modified()), stamp.changed()), stamp.inode());
  }

  private static long hash(Fact fact, String path, long detail) {
    long hash = mix(fact.name().hashCode(), detail);
    for (int i = 0; i < path.length(); i++) {
      hash = (hash ^ path.charAt(i)) * 0x100000001b3L; // FNV-1a
    }
    return hash;
  }

  private static long mix(long hash, long value) {
    long product = (hash * 31 + value) * 0x9e3779b97f4a7c15L;
    return product ^ (product >>> 32);
  }
}
