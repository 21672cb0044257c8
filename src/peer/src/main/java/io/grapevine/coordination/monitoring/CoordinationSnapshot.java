package io.grapevine.coordination.monitoring;

import io.grapevine.ledger.LedgerStats;

/**
 * The state of a peer, for gauges.
 *
 * @param activeJobs the number of active jobs of this requester
 * @param maxActiveJobs the maximum number of active jobs
 * @param scheduledJobs the number of jobs in the store that are not due yet
 * @param reserved the number of slots of this worker that are reserved for bids
 * @param running the number of attempts running on this worker
 * @param slots the number of slots on this worker, or 0 if the peer is not a worker
 * @param waitingEvents the number of events that are queued for the loop thread
 * @param knownPeers the number of peers in the directory
 * @param ledger the statistics of the outcome ledger
 * @param watches the number of open job watches
 * @param listenerFailures the number of listener calls that have thrown an exception since startup
 */
public record CoordinationSnapshot(
    int activeJobs,
    int maxActiveJobs,
    long scheduledJobs,
    int reserved,
    int running,
    int slots,
    int waitingEvents,
    int knownPeers,
    LedgerStats ledger,
    int watches,
    long listenerFailures) {}
