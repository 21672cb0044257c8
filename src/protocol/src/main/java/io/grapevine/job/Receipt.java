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
 * @param result the digest of the result, keyed with the key from the award
 * @param envelope the signed form as sent by the worker. It may also contain receipts of other
 *     jobs, so {@code equals} ignores it. It is empty in a job's history, which does not store it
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
