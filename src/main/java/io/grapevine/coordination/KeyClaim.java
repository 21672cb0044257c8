package io.grapevine.coordination;

import io.grapevine.job.Digest;
import io.grapevine.job.JobId;

/**
 * Says that an idempotency key belongs to a job, in a form that other peers may see. Without the
 * client's secret and its key, a peer can neither read a claim nor make one.
 *
 * @param tag the same for all requests with this key
 * @param seal its first half proves the job, and its second half the request
 */
public record KeyClaim(Digest tag, JobId job, Digest seal) {}
