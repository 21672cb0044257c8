package io.grapevine.scheduler;

import static io.grapevine.limits.Comparables.min;

import java.time.Duration;

/**
 * Time limits of a requester that tries to reach a worker that may have the job, after a lost
 * connection or a restart.
 *
 * @param limit the shortest search after a restart
 * @param lossLimit how long a worker that has closed its connection is dialled before the job may
 *     move; never longer than the rest of the lease
 * @param delay the delay before a dial that follows a failed one; doubles each time up to {@code
 *     maxDelay}
 * @param maxDelay the longest such delay
 * @param grace the time to ask for a result after a restart, even if the job's time is over by then
 */
public record ReconnectPolicy(
    Duration limit, Duration lossLimit, Duration delay, Duration maxDelay, Duration grace) {
  /**
   * The maximum number of reconnections in a row that each last less than a lease. Without a limit,
   * a worker could accept the award and break the connection for ever.
   */
  static final int MAX_IN_A_ROW = 8;

  /** The policy that applies unless the peer is configured otherwise. */
  public static ReconnectPolicy defaults() {
    return new ReconnectPolicy(
        Duration.ofSeconds(10),
        Duration.ofSeconds(1),
        Duration.ofMillis(250),
        Duration.ofSeconds(2),
        Duration.ofSeconds(2));
  }

  /** The delay before the next dial of a lost attempt. */
  Duration delay(Attempt lost) {
    int doublings = Math.max(0, lost.reconnects - 1) + lost.failedDials;
    return min(delay.multipliedBy(1L << Math.min(doublings, Short.SIZE)), maxDelay);
  }
}
