package io.grapevine.storage.maintenance;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Tracks the peak available disk space over the last 24 hours. The default size limit for results
 * is based on this peak, so that results are not evicted when a job or another program temporarily
 * fills the disk. Not thread-safe.
 */
final class PeakDiskSpace {
  private static final Duration WINDOW = Duration.ofDays(1);

  /** The peak number of bytes in each hour. */
  private final NavigableMap<Instant, Long> peaks = new TreeMap<>();

  /** Records the currently available bytes, and returns the peak of the last 24 hours. */
  long update(long bytes, Instant now) {
    peaks.merge(now.truncatedTo(ChronoUnit.HOURS), bytes, Math::max);
    peaks.headMap(now.minus(WINDOW)).clear();
    return Collections.max(peaks.values());
  }
}
