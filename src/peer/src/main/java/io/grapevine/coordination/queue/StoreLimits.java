package io.grapevine.coordination.queue;

import io.grapevine.coordination.queue.StoredQueue.Size;

/**
 * Limits on the queue in the store. They cover all unfinished jobs, whether due or not, and may be
 * exceeded for a few seconds, because other requesters add jobs concurrently.
 *
 * @param store the limits for all clients together
 * @param client the limits for each client
 * @param clientRate the maximum number of submissions per second per client at this requester;
 *     bursts of twice this number are allowed
 */
public record StoreLimits(Size store, Size client, int clientRate) {}
