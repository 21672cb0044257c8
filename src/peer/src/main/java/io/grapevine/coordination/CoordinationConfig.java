package io.grapevine.coordination;

import io.grapevine.coordination.queue.StoreLimits;
import io.grapevine.job.selection.SelectionPolicy;
import io.grapevine.scheduler.queue.JobQueueLimits;
import java.time.Duration;

/**
 * Limits and defaults of a requester.
 *
 * @param maxAttempts the highest number of attempts that a client may request
 * @param policy the policy for selecting a worker
 * @param dialTimeout the timeout for dialling a worker and receiving its response to an award
 * @param lease how long a worker may be silent before its job is reassigned
 * @param queue the limits on jobs in memory
 * @param limits the limits on jobs in the store
 * @param mailboxCapacity the maximum number of events of each kind that may be queued for the event
 *     loop
 * @param drainLimit the maximum time to wait for running jobs during shutdown
 */
public record CoordinationConfig(
    int maxAttempts,
    SelectionPolicy policy,
    Duration dialTimeout,
    Duration lease,
    JobQueueLimits queue,
    StoreLimits limits,
    int mailboxCapacity,
    Duration drainLimit) {

  /** The default maximum number of attempts per job. */
  public int defaultAttempts() {
    return Math.min(3, maxAttempts);
  }
}
