package io.grapevine.files.exchange;

/**
 * Estimates the speed of the link to one peer from how long recent writes have blocked.
 * Thread-safe.
 */
final class LinkRate {
  /**
   * A link below 25 MB/s counts as slow. Deflate's fastest level compresses text about three times
   * as fast.
   */
  private static final long SLOW_NANOS_PER_BYTE = 40;

  /** The minimum sample size. A smaller sample measures thread scheduling more than the link. */
  private static final long BYTES_MIN = 256 << 10;

  /** Above this many bytes both counters are halved, so that old samples decay. */
  private static final long BYTES_MAX = 4 << 20;

  private long bytes;
  private long nanos;

  synchronized void sent(int count, long waitedNanos) {
    bytes += count;
    nanos += waitedNanos;
    if (bytes > BYTES_MAX) {
      bytes /= 2;
      nanos /= 2;
    }
  }

  synchronized boolean isSlow() {
    return bytes >= BYTES_MIN && nanos > bytes * SLOW_NANOS_PER_BYTE;
  }
}
