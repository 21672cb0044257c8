package io.grapevine.job;

import io.grapevine.libp2p.peer.PeerId;

/**
 * What entitles a requester to an attempt, which another requester may have begun.
 *
 * @param awardedBy the requester that made the award, under whose id the worker knows the attempt
 * @param takeOver how often the job has been resumed from the store. It is a fencing token: once a
 *     worker has seen a number, it no longer obeys a requester with a lower one
 */
public record AwardCredential(PeerId awardedBy, AwardToken token, int takeOver) {}
