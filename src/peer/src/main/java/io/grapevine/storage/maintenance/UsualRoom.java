package io.grapevine.storage.maintenance;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The most room that a disk has had lately. The default limit for results follows this, so that a
 * job or another program which fills the disk for a while deletes none. Not thread-safe.
 */
final class UsualRoom {
  private static final Duration MEMORY = Duration.ofDays(1);

  /** The most bytes in each hour. */
  private final NavigableMap<Instant, Long> peaks = new TreeMap<>();

  /** Notes the bytes of this moment, and returns the most of the last day. */
  long update(long bytes, Instant now) {
    peaks.merge(now.truncatedTo(ChronoUnit.HOURS), bytes, Math::max);
    peaks.headMap(now.minus(MEMORY)).clear();
    return Collections.max(peaks.values());
  }
}
