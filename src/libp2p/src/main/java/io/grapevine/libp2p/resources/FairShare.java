package io.grapevine.libp2p.resources;

/**
 * Shares a limited resource: one holder may have no more than a fixed maximum, and no more than
 * what is still free. So a single holder gets up to half of all, and <i>n</i> greedy ones get one
 * part each of <i>n</i> + 1, and one part stays free for the next holder. (Known from switches with
 * shared buffers as dynamic thresholds: Choudhury and Hahne, IEEE/ACM Transactions on Networking
 * 6(2), 1998.)
 */
final class FairShare {
  private FairShare() {}

  /**
   * How much more a holder may have.
   *
   * @param held the amount that the holder already has
   * @param maxHolder the most that one holder may have
   * @param free the amount that no holder has
   */
  static long room(long held, long maxHolder, long free) {
    return Math.max(0, Math.min(maxHolder, free) - held);
  }

  /** Whether a holder has more than half of what it may have, so that it should slow down. */
  static boolean pressed(long held, long maxHolder, long free) {
    return 2 * held > Math.min(maxHolder, free);
  }
}
