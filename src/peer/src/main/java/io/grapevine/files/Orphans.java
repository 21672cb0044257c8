package io.grapevine.files;

import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Tracks blobs that may be orphaned because they have lost a pin or a reference, so that garbage
 * collection only needs to check these candidates. The set is lost in a crash, so the whole folder
 * is also scanned in batches at startup and then once a day. Thread-safe.
 */
public final class Orphans implements AutoCloseable {
  private static final int BATCH_SIZE = 500;
  private static final Duration LISTING_INTERVAL = Duration.ofDays(1);

  private final Path folder;
  private final Set<Digest> suspects = ConcurrentHashMap.newKeySet();

  // These fields are guarded by this.
  private Stream<Path> listing = Stream.empty();
  private Iterator<Path> unlisted = Collections.emptyIterator();
  private long nextListingAt = System.nanoTime();

  Orphans(Path folder) {
    this.folder = folder;
  }

  /** Marks a blob as possibly orphaned. Never blocks. */
  public void suspect(Digest digest) {
    suspects.add(digest);
  }

  public synchronized boolean hasNext() {
    return !suspects.isEmpty() || unlisted.hasNext();
  }

  /** Removes and returns the next batch of up to 500 candidates, which may be empty. */
  public synchronized List<Digest> next() {
    if (System.nanoTime() - nextListingAt >= 0) {
      beginListing();
    }
    List<Digest> batch = new ArrayList<>(suspects.stream().limit(BATCH_SIZE).toList());
    batch.forEach(suspects::remove);
    while (batch.size() < BATCH_SIZE && unlisted.hasNext()) {
      FileFolder.digestOf(unlisted.next()).forEach(batch::add);
    }
    if (!unlisted.hasNext()) {
      close();
    }
    return batch;
  }

  @SuppressWarnings("StreamResourceLeak")
  private void beginListing() {
    close();
    nextListingAt = System.nanoTime() + LISTING_INTERVAL.toNanos();
    try {
      listing = Files.list(folder);
      unlisted = listing.iterator();
    } catch (IOException _) {
      // The folder does not exist until its first blob is written.
    }
  }

  /** Aborts any directory scan in progress. */
  @Override
  public synchronized void close() {
    unlisted = Collections.emptyIterator();
    listing.close();
  }
}
