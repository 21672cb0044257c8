package io.grapevine.job;

import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.peer.PeerId;

/**
 * A worker's signed statement about an attempt. It is part of the outcome, so that other peers can
 * verify the requester's statement.
 *
 * @param worker the signer
 * @param result digest of the result, with the key from the award
 * @param envelope the signed form, as the worker sent it
 */
public record Receipt(
    AttemptId attempt,
    PeerId requester,
    PeerId worker,
    Digest result,
    Usage usage,
    Bytes envelope) {}
