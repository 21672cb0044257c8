package io.grapevine.files;

import static java.util.Objects.requireNonNullElse;
import static java.util.Objects.requireNonNullElseGet;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.Predicate;

/**
 * Caches files that no job is using but a later job may need: blobs, and spare copies, which are
 * input files that an attempt left unchanged. Spare copies are evicted first, because they can be
 * recreated without the network. Within each kind, eviction is LRU.
 *
 * <p>Safe for use by many threads.
 */
final class FileCache {
  private static final int MAX_FILES = 50_000;
  private static final long MAX_BYTES = 10L << 30;
  private static final Duration MAX_AGE = Duration.ofDays(7);

  /** The sizes of the blobs by path, least recently used first. */
  private final SequencedMap<Path, Long> blobs = new LinkedHashMap<>();

  /** The spare copies by blob path, least recently used first. No deque is empty. */
  private final SequencedMap<Path, Deque<PlainFile>> spares = new LinkedHashMap<>();

  private volatile long bytes;

  /** The number of bytes that eviction could free. */
  long bytes() {
    return bytes;
  }

  synchronized void add(Path blob) {
    long size = Math.max(FileFolder.MIN_FILE_BYTES, blob.toFile().length());
    blobs.put(blob, size);
    count(size);
  }

  /** Protects a blob from eviction, until it is added again. */
  synchronized void remove(Path blob) {
    count(-requireNonNullElse(blobs.remove(blob), 0L));
  }

  synchronized void addSpare(Path blob, PlainFile copy) {
    Deque<PlainFile> copies = requireNonNullElseGet(spares.get(blob), ArrayDeque::new);
    copies.push(copy);
    var _ = copy.path().toFile().setLastModified(System.currentTimeMillis());
    spares.putLast(blob, copies);
    count(copy.size());
  }

  /** Removes a spare copy of a blob, whose file then belongs to the caller. */
  synchronized Optional<PlainFile> takeSpare(Path blob) {
    Deque<PlainFile> copies = spares.get(blob);
    if (copies == null) {
      return Optional.empty();
    }
    if (copies.size() == 1) {
      spares.remove(blob);
    }
    count(-copies.element().size());
    return Optional.of(copies.pop());
  }

  /** Deletes a blob, whether it is cached or not, together with its spare copies. */
  synchronized void delete(Path blob) {
    while (spares.containsKey(blob)) {
      deleteSpare(blob);
    }
    remove(blob);
    Disk.deleteTree(blob);
  }

  /**
   * Evicts files until the cache holds at most {@code limit} bytes and is within its limit on
   * entries.
   */
  synchronized void evictDownTo(long limit) {
    while (bytes > Math.max(0, limit) || blobs.size() + spares.size() > MAX_FILES) {
      if (spares.isEmpty()) {
        delete(blobs.firstEntry().getKey());
      } else {
        deleteSpare(spares.firstEntry().getKey());
      }
    }
  }

  /**
   * Shrinks the cache to its share of the disk, and evicts files that have been unused for longer
   * than {@link #MAX_AGE}, based on their modification times.
   */
  synchronized void trim(DiskSpace space) {
    evictDownTo(Math.min(MAX_BYTES, space.forNewJobs() / 4));
    Instant time = Instant.now().minus(MAX_AGE);
    Predicate<Path> isOld = file -> file.toFile().lastModified() < time.toEpochMilli();
    while (!spares.isEmpty() && isOld.test(spares.firstEntry().getValue().element().path())) {
      deleteSpare(spares.firstEntry().getKey());
    }
    while (!blobs.isEmpty() && isOld.test(blobs.firstEntry().getKey())) {
      delete(blobs.firstEntry().getKey());
    }
  }

  private void deleteSpare(Path blob) {
    takeSpare(blob).ifPresent(copy -> Disk.deleteTree(copy.path()));
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // All writers hold the lock.
  private void count(long change) {
    bytes += change;
  }
}
