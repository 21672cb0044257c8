package io.grapevine.libp2p.yamux;

/**
 * The auto-tuned receive window of one stream, which limits how far the remote may send ahead of
 * the reader. It starts at the size set by the specification and doubles while it is the
 * bottleneck, because a long, fast path needs a window as large as its bandwidth-delay product. The
 * window counts as the bottleneck if the reader has emptied the buffer and consumed at least a full
 * window during the last two ticks. Slow streams and slow readers thus keep the small window. The
 * window halves when the stream slows down, because all the data that a sender has queued delays
 * the connection's other streams.
 *
 * <p>Queued data also delays window updates for the opposite direction, so a download that starts
 * during an upload would never appear busy enough to grow. A stream therefore {@linkplain #inherit
 * inherits} the size that the previous stream reached.
 */
final class ReceiveWindow {
  private static final int GRACE_TICKS = 12;

  private int size = YamuxConfig.WINDOW_BYTES;
  private long consumedThisTick;
  private long consumedLastTick;

  /**
   * Number of ticks for which an inherited window may not shrink, because the new credit needs time
   * to reach the sender.
   */
  private int graceTicks;

  int size() {
    return size;
  }

  /** Returns the number of bytes by which the window exceeds its initial size. */
  int growth() {
    return size - YamuxConfig.WINDOW_BYTES;
  }

  /** Records that the reader has consumed the given number of bytes. */
  void consumed(int bytes) {
    consumedThisTick += bytes;
  }

  /** Starts a new measurement interval. */
  void tick() {
    consumedLastTick = consumedThisTick;
    consumedThisTick = 0;
    graceTicks = Math.max(0, graceTicks - 1);
  }

  /** Whether at least a full window was consumed during the current and the previous tick. */
  boolean busy() {
    return consumedThisTick + consumedLastTick >= size;
  }

  /**
   * Whether the window has grown, but less than half of it was consumed during the current and the
   * previous tick.
   */
  boolean oversized() {
    return growth() > 0 && graceTicks == 0 && consumedThisTick + consumedLastTick < size / 2;
  }

  /** Halves the window and returns the number of bytes removed. */
  int shrink() {
    size /= 2;
    return size;
  }

  /** Doubles the window and returns the number of bytes added. */
  int grow() {
    int more = size;
    size += more;
    return more;
  }

  /**
   * Whether the window has its initial size, and at least half of it was consumed during the
   * current and the previous tick.
   */
  boolean mayInherit() {
    return growth() == 0 && consumedThisTick + consumedLastTick >= size / 2;
  }

  /** Enlarges the window by the amount that a closed stream's window had grown. */
  void inherit(int growth) {
    size += growth;
    graceTicks = GRACE_TICKS;
  }

  /**
   * Returns the minimum credit for which a window update is sent. Unreported credit reduces
   * throughput, so a large window is updated in small steps. A window shrinks by withholding
   * credit, so an oversized window waits until half of its size has accumulated as credit.
   */
  int creditStep() {
    return oversized() ? size / 2 : Math.max(YamuxConfig.WINDOW_BYTES / 2, size / 16);
  }
}
