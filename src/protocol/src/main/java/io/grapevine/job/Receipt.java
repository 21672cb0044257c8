package io.grapevine.job;

import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.peer.PeerId;
import org.jspecify.annotations.Nullable;

/**
 * A worker's signed statement about an attempt. It is part of the outcome, so that other peers can
 * verify the requester's statement.
 *
 * @param worker the signer
 * @param result the digest of the result, with the key from the award
 * @param envelope the signed form, as the worker sent it. It may hold the receipts of other jobs,
 *     too, so it takes no part in equality. The history of a job does not keep it, and has an empty
 *     one
 */
public record Receipt(
    AttemptId attempt,
    PeerId requester,
    PeerId worker,
    Digest result,
    Usage usage,
    Bytes envelope) {

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Receipt it
        && attempt.equals(it.attempt)
        && requester.equals(it.requester)
        && worker.equals(it.worker)
        && result.equals(it.result)
        && usage.equals(it.usage);
  }

  @Override
  public int hashCode() {
    return attempt.hashCode();
  }
}
