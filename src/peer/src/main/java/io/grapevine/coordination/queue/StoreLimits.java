package io.grapevine.coordination.queue;

import io.grapevine.coordination.queue.StoredQueue.Size;

/**
 * Limits of the queue in the store. They count all unfinished jobs, whether due or not, and may be
 * exceeded for some seconds, since other requesters add jobs too.
 *
 * @param store the limits for all clients together
 * @param client the limits for each client
 * @param clientRate the maximum number of submissions per second of one client at this requester,
 *     twice as many after a pause
 */
public record StoreLimits(Size store, Size client, int clientRate) {}
