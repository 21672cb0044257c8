package io.grapevine.storage.ledger;

import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.OutcomeEnvelope;
import java.io.IOException;

/** Decodes a stored envelope. Its signature was already verified before it was stored. */
@FunctionalInterface
public interface EnvelopeReader {
  OutcomeEnvelope read(Bytes envelope) throws IOException;
}
