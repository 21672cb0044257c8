package io.grapevine.scheduler;

import io.grapevine.job.selection.SelectionPolicy;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.queue.JobQueueLimits;
import java.time.Duration;

/**
 * Identity and limits of a scheduler.
 *
 * @param self the requester
 * @param policy how to choose among the workers that bid
 * @param dialTimeout the timeout for dialling a worker and its answer to the award
 * @param lease the minimum time for which a worker may be silent before it is considered lost
 * @param reconnect how long to redial a worker that may still have a job
 * @param queue the limits of the jobs in memory
 * @param durable whether jobs survive the end of the process
 * @param maxWrites the maximum number of entries that may wait for the store before new jobs are
 *     rejected
 */
public record SchedulerConfig(
    PeerId self,
    SelectionPolicy policy,
    Duration dialTimeout,
    Duration lease,
    ReconnectPolicy reconnect,
    JobQueueLimits queue,
    boolean durable,
    int maxWrites) {}
