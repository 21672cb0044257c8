package io.grapevine.network.wire;

import io.grapevine.job.Outcome;
import io.grapevine.job.SignedOutcome;
import io.grapevine.libp2p.identity.KeyPair;
import java.util.List;

/** Signs outcomes for tests. */
public final class Messages {
  private Messages() {}

  /** An outcome in an envelope of its own. */
  public static SignedOutcome sealed(KeyPair requester, Outcome outcome) {
    return sealed(requester, List.of(outcome)).getFirst();
  }

  /** Outcomes in as few envelopes as they fit in. */
  public static List<SignedOutcome> sealed(KeyPair requester, List<Outcome> outcomes) {
    return OutcomeCodec.seal(requester, outcomes).stream().flatMap(List::stream).toList();
  }
}
