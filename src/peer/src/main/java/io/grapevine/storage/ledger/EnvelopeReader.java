package io.grapevine.storage.ledger;

import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.OutcomeEnvelope;
import java.io.IOException;

/** Port: decodes an envelope whose signature was checked before it was stored. */
@FunctionalInterface
public interface EnvelopeReader {
  OutcomeEnvelope read(Bytes envelope) throws IOException;
}
