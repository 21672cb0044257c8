package io.grapevine.scheduler.queue;

import java.time.Duration;

/**
 * Limits on the jobs that a requester has in memory. Payloads on disk do not count.
 *
 * @param maxActive the maximum number of jobs that have a worker, although each work type may still
 *     run one; 0 for a peer that accepts no requests
 * @param maxActiveBytes the maximum total size of the active jobs' payloads, in bytes
 * @param maxWaiting the maximum number of jobs waiting for a slot
 * @param maxWaitingBytes the maximum total size of the waiting jobs' payloads, in bytes
 */
public record JobQueueLimits(
    int maxActive, long maxActiveBytes, int maxWaiting, long maxWaitingBytes) {

  /** How long a rejected client is asked to wait. */
  public static final Duration MIN_RETRY_AFTER = Duration.ofSeconds(1);
}
