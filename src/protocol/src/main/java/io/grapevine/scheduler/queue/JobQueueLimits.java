package io.grapevine.scheduler.queue;

import java.time.Duration;

/**
 * Limits of the unfinished jobs of a requester.
 *
 * @param activeMax active jobs at once; 0 for a peer that accepts no requests
 * @param activeBytesMax bytes of the payloads of all active jobs
 * @param queueMax waiting jobs of each priority; 0 for none
 * @param queueBytesMax bytes of the payloads of the waiting jobs of each priority
 */
public record JobQueueLimits(int activeMax, long activeBytesMax, int queueMax, long queueBytesMax) {
  /** Shortest time that a rejected client is asked to wait. */
  public static final Duration RETRY_AFTER_MIN = Duration.ofSeconds(1);

  /** Longest time that a rejected client is asked to wait. */
  public static final Duration RETRY_AFTER_MAX = Duration.ofMinutes(1);
}
