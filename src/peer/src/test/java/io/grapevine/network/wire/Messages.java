package io.grapevine.network.wire;

import io.grapevine.job.Outcome;
import io.grapevine.job.message.OutcomeEnvelope;
import io.grapevine.libp2p.identity.KeyPair;
import java.util.List;

/** Signs outcomes for tests. */
public final class Messages {
  private Messages() {}

  /** An outcome in an envelope of its own. */
  public static OutcomeEnvelope sealed(KeyPair requester, Outcome outcome) {
    return OutcomeCodec.seal(requester, List.of(outcome)).getFirst();
  }
}
