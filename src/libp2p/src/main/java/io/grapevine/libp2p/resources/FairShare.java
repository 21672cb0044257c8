package io.grapevine.libp2p.resources;

/**
 * Divides a limited resource using dynamic thresholds, as in shared-buffer switches (Choudhury and
 * Hahne, IEEE/ACM Transactions on Networking 6(2), 1998). A holder may use no more than a fixed
 * maximum, and no more than the amount that is still free. A single holder thus gets at most half
 * of the resource. With <i>n</i> greedy holders, each gets 1/(<i>n</i> + 1), and the same amount
 * stays free for a newcomer.
 */
final class FairShare {
  private FairShare() {}

  /**
   * Returns how much more a holder may acquire.
   *
   * @param held the amount that the holder already has
   * @param maxHolder the most that one holder may have
   * @param free the amount that is unused
   */
  static long remaining(long held, long maxHolder, long free) {
    return Math.max(0, Math.min(maxHolder, free) - held);
  }

  /** Whether a holder uses more than half of its allowance and should slow down. */
  static boolean isUnderPressure(long held, long maxHolder, long free) {
    return 2 * held > Math.min(maxHolder, free);
  }
}
