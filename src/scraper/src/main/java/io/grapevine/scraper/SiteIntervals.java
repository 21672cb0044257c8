package io.grapevine.scraper;

import io.grapevine.limits.BoundedMap;
import io.grapevine.limits.Comparables;
import java.time.Duration;
import java.time.Instant;

/**
 * Enforces a minimum interval between this machine's requests to each site, in FIFO order.
 * Thread-safe.
 */
final class SiteIntervals {
  /**
   * How far ahead a request can be reserved. A job that would have to wait longer is deferred,
   * which frees its slot.
   */
  static final Duration MAX_WAIT = Duration.ofSeconds(3);

  /** The earliest time of the next request to each site. */
  private final BoundedMap<String, Instant> next;

  /**
   * @param maxSites the maximum number of sites tracked; the least recently used one is evicted
   */
  SiteIntervals(int maxSites) {
    next = new BoundedMap<>(maxSites);
  }

  /**
   * Reserves the next request to a site, unless that is more than {@link #MAX_WAIT} away.
   *
   * @param interval the time until the request after this one
   * @return the time until the request may be made, never negative
   */
  synchronized Duration reserve(String site, Duration interval, Instant now) {
    Instant start = Comparables.max(next.getOrDefault(site, now), now);
    Duration wait = Duration.between(now, start);
    if (wait.compareTo(MAX_WAIT) <= 0) {
      next.putLast(site, start.plus(interval));
    }
    return wait;
  }
}
