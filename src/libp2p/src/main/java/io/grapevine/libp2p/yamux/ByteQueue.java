package io.grapevine.libp2p.yamux;

/**
 * A byte queue backed by a ring buffer that grows by doubling. An empty queue retains a small array
 * for reuse until {@link #trim} finds it unused. The queue is unbounded, so callers must enforce
 * their limits before writing.
 */
final class ByteQueue {
  private static final byte[] NOTHING = {};
  private static final int SMALLEST = 512;

  /**
   * Maximum size of the array that an empty queue retains, which is enough for one data frame with
   * some slack.
   */
  private static final int KEPT_WHEN_EMPTY = 32 * 1024;

  private byte[] ring = NOTHING;
  private int head;
  private int size;
  private boolean used;

  int size() {
    return size;
  }

  boolean isEmpty() {
    return size == 0;
  }

  void write(byte[] source, int offset, int length) {
    used = true;
    if (ring.length - size < length) {
      grow(size + length);
    }
    int tail = head + size;
    if (tail >= ring.length) {
      tail -= ring.length;
    }
    int first = Math.min(length, ring.length - tail);
    System.arraycopy(source, offset, ring, tail, first);
    System.arraycopy(source, offset + first, ring, 0, length - first);
    size += length;
  }

  /** Removes up to {@code length} bytes into the target, and returns the number of bytes read. */
  int read(byte[] target, int offset, int length) {
    int count = Math.min(length, size);
    int first = Math.min(count, ring.length - head);
    System.arraycopy(ring, head, target, offset, first);
    System.arraycopy(ring, 0, target, offset + first, count - first);
    head += count;
    if (head >= ring.length) {
      head -= ring.length;
    }
    size -= count;
    if (size == 0) {
      clear();
    }
    return count;
  }

  void clear() {
    head = 0;
    size = 0;
    if (ring.length > KEPT_WHEN_EMPTY) {
      ring = NOTHING;
    }
  }

  /** Releases the array if the queue is empty and nothing was written since the last call. */
  void trim() {
    if (!used && size == 0) {
      ring = NOTHING;
      head = 0;
    }
    used = false;
  }

  private void grow(int needed) {
    int length = Math.max(SMALLEST, ring.length);
    while (length < needed) {
      length *= 2;
    }
    byte[] larger = new byte[length];
    size = read(larger, 0, size);
    ring = larger;
  }
}
