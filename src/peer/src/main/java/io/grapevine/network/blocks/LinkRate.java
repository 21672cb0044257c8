package io.grapevine.network.blocks;

/**
 * How long the last megabytes to one peer had to wait for the link. Safe for use by many threads.
 */
final class LinkRate {
  /** 25 MB/s. Deflate's fastest level takes text at about three times that rate. */
  private static final long SLOW_NANOS_PER_BYTE = 40;

  /** Fewer bytes say more about the scheduling of threads than about the link. */
  private static final long BYTES_MIN = 256 << 10;

  /** Above so many bytes, the past counts half. */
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
