package io.grapevine.scheduler.queue;

import java.time.Duration;

/**
 * Limits of the jobs that a requester has in memory. Payloads that are on the disk do not count.
 *
 * @param activeMax jobs that have a worker; 0 for a peer that accepts no requests
 * @param activeBytesMax bytes of their payloads
 * @param waitingMax jobs that wait for a slot
 * @param waitingBytesMax bytes of their payloads
 */
public record JobQueueLimits(
    int activeMax, long activeBytesMax, int waitingMax, long waitingBytesMax) {

  /** How long a rejected client is asked to wait. */
  public static final Duration RETRY_AFTER_MIN = Duration.ofSeconds(1);
}
