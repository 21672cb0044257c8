package io.grapevine.scheduler;

import io.grapevine.limits.Backoff;
import java.time.Duration;

/**
 * The time limits for reconnecting to a worker that may still have a job, after a lost connection
 * or a restart of the requester.
 *
 * @param search how long a worker is redialled after a restart, sleep or take-over, even beyond the
 *     job's timeout. A worker behind a router can be reached only once it has dialled the
 *     requester, so this must exceed its pause between two dials
 * @param shortSearch the duration of the search if the worker was the job's former requester. That
 *     peer has most likely stopped, and its handlers with it
 * @param lossLimit how long a worker that closed its connection is redialled before the job may
 *     fail over; capped at the remainder of the lease
 * @param delay the delay before redialling after a failed dial; doubles each time up to {@code
 *     maxDelay}
 * @param maxDelay the longest such delay
 * @param sleepThreshold how late a timer must be to show that this machine was asleep
 */
public record ReconnectPolicy(
    Duration search,
    Duration shortSearch,
    Duration lossLimit,
    Duration delay,
    Duration maxDelay,
    Duration sleepThreshold) {
  /**
   * The maximum number of reconnections in a row that each last less than a lease. Without a limit,
   * a worker could keep accepting the award and dropping the connection indefinitely.
   */
  public static final int MAX_IN_A_ROW = 8;

  /** The policy that applies unless the peer is configured otherwise. */
  public static ReconnectPolicy defaults() {
    return new ReconnectPolicy(
        Duration.ofMinutes(1),
        Duration.ofSeconds(10),
        Duration.ofSeconds(1),
        Duration.ofMillis(250),
        Duration.ofSeconds(2),
        Duration.ofSeconds(2));
  }

  /** The delay before the next dial of a lost attempt. */
  public Duration delay(int reconnects, int failedDials) {
    int doublings = Math.max(0, reconnects - 1) + failedDials;
    return new Backoff(delay, maxDelay).after(doublings);
  }
}
