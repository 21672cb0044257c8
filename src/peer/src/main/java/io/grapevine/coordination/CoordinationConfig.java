package io.grapevine.coordination;

import io.grapevine.coordination.queue.StoreLimits;
import io.grapevine.job.selection.SelectionPolicy;
import io.grapevine.scheduler.queue.JobQueueLimits;
import java.time.Duration;

/**
 * Limits and defaults of a requester.
 *
 * @param maxTimeout the longest timeout that a client may request, and the default of stored jobs
 * @param maxAttempts the highest number of attempts that a client may request
 * @param policy how to choose a worker for a job without a policy
 * @param dialTimeout the timeout for dialling a worker and its answer to an award
 * @param lease how long a worker may be silent before its job is reassigned
 * @param queue the limits of the jobs in memory
 * @param limits the limits of the jobs in the store
 * @param mailboxCapacity the maximum number of events of one kind that may wait for the loop thread
 * @param drainLimit the longest wait for running work when the peer stops
 */
public record CoordinationConfig(
    Duration maxTimeout,
    int maxAttempts,
    SelectionPolicy policy,
    Duration dialTimeout,
    Duration lease,
    JobQueueLimits queue,
    StoreLimits limits,
    int mailboxCapacity,
    Duration drainLimit) {

  /** The attempt limit of a job that specifies none. */
  public int defaultAttempts() {
    return Math.min(3, maxAttempts);
  }
}
