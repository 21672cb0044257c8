package io.grapevine.scheduler;

import static io.grapevine.limits.Comparables.min;

import java.time.Duration;

/**
 * The time limits for reconnecting to a worker that may still have a job, after a lost connection
 * or a restart of the requester.
 *
 * @param limit the minimum time spent redialling after a restart
 * @param lossLimit how long a worker that closed its connection is redialled before the job may
 *     fail over; capped at the remainder of the lease
 * @param delay the delay before redialling after a failed dial; doubles each time up to {@code
 *     maxDelay}
 * @param maxDelay the longest such delay
 * @param grace the time allowed for fetching a result after a restart, even if the job's deadline
 *     has passed
 */
public record ReconnectPolicy(
    Duration limit, Duration lossLimit, Duration delay, Duration maxDelay, Duration grace) {
  /**
   * The maximum number of reconnections in a row that each last less than a lease. Without a limit,
   * a worker could keep accepting the award and dropping the connection indefinitely.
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
