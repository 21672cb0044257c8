package io.grapevine.job;

import io.grapevine.libp2p.peer.PeerId;

/**
 * The credential that authorizes a requester to control an attempt, even one that another requester
 * started.
 *
 * @param awardedBy the requester that made the award; the worker identifies the attempt by this id
 * @param takeOver the number of times that the job has been resumed from the store. This is a
 *     fencing token: once a worker has seen a number, it rejects requesters that present a lower
 *     one
 */
public record AwardCredential(PeerId awardedBy, AwardToken token, int takeOver) {}
