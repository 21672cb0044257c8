package io.grapevine.disk;

import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * A file, directory or symlink in two versions: the one that programs see, and the one that was
 * last synced. As POSIX allows, the sync of a file does not make its name durable; only the sync of
 * its directory does.
 */
final class Inode {
  int mode;
  Instant modified = Instant.now();
  Instant changed = modified;
  Map<String, Inode> entries = new TreeMap<>();
  int size;

  private byte[] bytes = new byte[0];
  private byte[] syncedBytes = new byte[0];
  private Map<String, Inode> syncedEntries = Map.of();

  Inode(int mode) {
    this.mode = mode;
  }

  int read(ByteBuffer to, long count, long offset) {
    int length = Math.clamp(size - offset, 0, (int) count);
    if (length > 0) {
      to.put(bytes, (int) offset, length);
    }
    return length;
  }

  void write(ByteBuffer from, int count, int offset) {
    resize(Math.max(size, offset + count));
    from.get(bytes, offset, count);
  }

  void resize(int newSize) {
    if (newSize > bytes.length) {
      bytes = Arrays.copyOf(bytes, Math.max(newSize, 2 * bytes.length));
    }
    Arrays.fill(bytes, Math.min(size, newSize), size, (byte) 0);
    size = newSize;
    touch();
  }

  void touch() {
    modified = Instant.now();
    changed = modified;
  }

  void sync() {
    syncedBytes = Arrays.copyOf(bytes, size);
    syncedEntries = new TreeMap<>(entries);
  }

  /**
   * Forgets what was not synced, here and below. Some of it may have reached the disk by itself:
   * all of it, or only the new length of a file, which then ends in zeros.
   */
  void losePower(RandomGenerator random, Set<Inode> seen) {
    if (!seen.add(this)) {
      return;
    }
    int fate = random.nextInt(4);
    if (fate > 0) {
      entries = new TreeMap<>(syncedEntries);
      size = fate == 1 ? Math.max(size, syncedBytes.length) : syncedBytes.length;
      bytes = Arrays.copyOf(syncedBytes, size);
    }
    sync();
    entries.values().forEach(child -> child.losePower(random, seen));
  }
}
