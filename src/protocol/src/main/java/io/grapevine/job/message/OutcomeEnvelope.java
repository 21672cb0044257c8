package io.grapevine.job.message;

import io.grapevine.job.Outcome;
import io.grapevine.job.data.Bytes;
import io.grapevine.libp2p.peer.PeerId;
import java.util.List;

/**
 * A batch of one requester's outcomes, covered by a single signature.
 *
 * @param signed the envelope as it is sent and stored
 * @param outcomes at least one outcome, in the order of the envelope
 */
public record OutcomeEnvelope(Bytes signed, List<Outcome> outcomes) {
  /** Returns the requester that signed the envelope. */
  public PeerId requester() {
    return outcomes.getFirst().requester();
  }
}
