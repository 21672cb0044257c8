package io.grapevine.ledger;

import io.grapevine.job.Outcome;
import java.time.Instant;

/**
 * An outcome in this peer's ledger.
 *
 * @param sequence the sequence number, which grows from 1 in the order in which this peer received
 *     the outcomes
 * @param receivedAt when the outcome arrived, by this peer's clock
 * @param envelope the number of the signed envelope that contains the outcome
 * @param place the position of the outcome in that envelope, from 0
 * @param conflicting whether the requester had previously signed a different outcome for the same
 *     job. Such an entry is retained as evidence, but is not counted in any total
 */
public record LedgerEntry(
    long sequence,
    Instant receivedAt,
    Outcome outcome,
    long envelope,
    int place,
    boolean conflicting) {}
