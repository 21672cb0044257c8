package io.grapevine.network.wire;

import io.grapevine.job.Outcome;
import io.grapevine.job.Receipt;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.OutcomeEnvelope;
import io.grapevine.libp2p.identity.KeyPair;
import java.util.List;
import java.util.stream.Stream;

/** Signs outcomes for tests. */
public final class Messages {
  private Messages() {}

  /** The signed forms of the receipts, which the equality of outcomes does not compare. */
  static List<Bytes> receiptEnvelopes(List<Outcome> outcomes) {
    return outcomes.stream()
        .flatMap(outcome -> Stream.ofNullable(outcome.receipt()))
        .map(Receipt::envelope)
        .toList();
  }

  /** An outcome in an envelope of its own. */
  public static OutcomeEnvelope sealed(KeyPair requester, Outcome outcome) {
    return OutcomeCodec.seal(requester, List.of(outcome)).getFirst();
  }
}
