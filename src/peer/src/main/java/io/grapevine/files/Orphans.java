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
 * The blobs in a folder that the store may no longer name: those that have lost a pin or a use.
 * Only these need a look. A crash forgets them, so the whole folder is also listed at the start,
 * and then once a day, in portions. Thread-safe.
 */
public final class Orphans implements AutoCloseable {
  private static final int PORTION = 500;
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

  /** Adds a blob that needs a look. Never waits. */
  public void suspect(Digest digest) {
    suspects.add(digest);
  }

  public synchronized boolean hasNext() {
    return !suspects.isEmpty() || unlisted.hasNext();
  }

  /** Removes and returns up to 500 blobs, which may be none. */
  public synchronized List<Digest> next() {
    if (System.nanoTime() - nextListingAt >= 0) {
      beginListing();
    }
    List<Digest> portion = new ArrayList<>(suspects.stream().limit(PORTION).toList());
    portion.forEach(suspects::remove);
    while (portion.size() < PORTION && unlisted.hasNext()) {
      FileFolder.digestOf(unlisted.next()).forEach(portion::add);
    }
    if (!unlisted.hasNext()) {
      close();
    }
    return portion;
  }

  @SuppressWarnings("StreamResourceLeak")
  private void beginListing() {
    close();
    nextListingAt = System.nanoTime() + LISTING_INTERVAL.toNanos();
    try {
      listing = Files.list(folder);
      unlisted = listing.iterator();
    } catch (IOException _) {
      // The folder is created for its first blob.
    }
  }

  /** Ends a listing that is in progress. */
  @Override
  public synchronized void close() {
    unlisted = Collections.emptyIterator();
    listing.close();
  }
}
