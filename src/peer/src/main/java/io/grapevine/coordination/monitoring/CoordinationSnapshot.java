package io.grapevine.coordination.monitoring;

import io.grapevine.ledger.LedgerStats;

/**
 * The state of a peer, for gauges.
 *
 * @param activeJobs the number of active jobs of this requester
 * @param maxActiveJobs the maximum number of active jobs
 * @param scheduledJobs the number of jobs in the store that are not due yet
 * @param reserved the number of slots of this worker that are reserved for bids
 * @param running the number of attempts that run here
 * @param slots the slots of this worker; 0 if it does no work
 * @param waitingEvents the number of events that are queued for the loop thread
 * @param knownPeers the number of peers in the directory
 * @param ledger the statistics of the outcome ledger
 * @param watches the number of open watches of jobs
 * @param listenerFailures the number of calls of the listener that ended in an exception, since the
 *     start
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
