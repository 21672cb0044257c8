package io.grapevine.files;

import io.grapevine.coordination.machine.Disk;
import io.grapevine.files.DigestTable.DigestKey;
import io.grapevine.job.data.Digest;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * The stored blocks that one other peer is known to have had. Safe for use by many threads.
 *
 * <p>Its file is a sequence of 16-byte keys. It is never synced: a key that is lost or damaged only
 * causes a block to be transferred again.
 */
final class KnownBlocks {
  private static final int KEY_SIZE = 2 * Long.BYTES;

  /** How many keys of evicted blocks are tolerated before the file is rewritten. */
  private static final int STALE_MAX = 4096;

  private final Path file;
  private final BlockIndex index;
  private final ByteArrayOutputStream unsaved = new ByteArrayOutputStream();
  private DigestTable keys = new DigestTable(0);

  /** Whether the file can be appended to, because it has no torn key and few stale ones. */
  private boolean isFileSound;

  KnownBlocks(Path file, BlockIndex index) {
    this.file = file;
    this.index = index;
    long count = file.toFile().length() / KEY_SIZE;
    try (var in =
        new DataInputStream(new BufferedInputStream(new FileInputStream(file.toFile())))) {
      for (long i = 0; i < count; i++) {
        DigestKey key = new DigestKey(in.readLong(), in.readLong());
        if (index.contains(key)) {
          keys.add(key);
        }
      }
      isFileSound = in.read() < 0 && count < keys.size() + STALE_MAX;
    } catch (IOException _) {
      // The peer is new, or the next flush writes the file anew.
    }
  }

  synchronized int size() {
    return keys.size();
  }

  synchronized boolean contains(Digest digest) {
    return keys.contains(DigestKey.of(digest));
  }

  synchronized void add(Digest digest) {
    DigestKey key = DigestKey.of(digest);
    if (!keys.contains(key)) {
      keys.add(key);
      queue(key);
    }
    if (unsaved.size() >= STALE_MAX * KEY_SIZE) {
      flush();
    }
  }

  private void queue(DigestKey key) {
    unsaved.writeBytes(
        ByteBuffer.allocate(KEY_SIZE).putLong(key.high()).putLong(key.low()).array());
  }

  synchronized void flush() {
    if (unsaved.size() == 0) {
      return;
    }
    boolean appends = isFileSound && keys.size() < 2L * index.count() + STALE_MAX;
    if (!appends) {
      dropStale();
    }
    var _ = Disk.parent(file).toFile().mkdir();
    try (OutputStream out = new FileOutputStream(file.toFile(), appends)) {
      unsaved.writeTo(out);
      isFileSound = true;
    } catch (IOException failed) {
      isFileSound = false;
    }
    unsaved.reset();
  }

  private void dropStale() {
    DigestTable all = keys;
    keys = new DigestTable(0);
    unsaved.reset();
    all.forEach(
        slot -> {
          DigestKey key = all.key(slot);
          if (index.contains(key)) {
            keys.add(key);
            queue(key);
          }
        });
  }
}
