package io.grapevine.testing;

import io.grapevine.job.AttemptId;
import io.grapevine.job.Receipt;
import io.grapevine.job.Usage;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.wire.ReceiptCodec;
import java.util.List;

/** Receipts with real signatures. */
public final class SignedReceipts {
  private SignedReceipts() {}

  /** Signs a single receipt as the worker. */
  public static Receipt seal(
      KeyPair worker, AttemptId attempt, PeerId requester, Digest result, Usage usage) {
    Bytes envelope =
        ReceiptCodec.seal(
            worker, requester, List.of(new ReceiptCodec.Statement(attempt, result, usage)));
    return new Receipt(attempt, requester, worker.peerId(), result, usage, envelope);
  }
}
