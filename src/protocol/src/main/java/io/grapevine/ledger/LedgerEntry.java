package io.grapevine.ledger;

import io.grapevine.job.Outcome;
import java.time.Instant;

/**
 * An outcome in this peer's ledger.
 *
 * @param sequence grows from 1 in the order in which this peer received the outcomes
 * @param receivedAt by this peer's clock
 * @param envelope number of the signed envelope that has the outcome
 * @param place of the outcome in that envelope, from 0
 * @param conflicting whether the requester had stated another outcome of the same job before. Such
 *     an entry is evidence and is not counted in any total
 */
public record LedgerEntry(
    long sequence,
    Instant receivedAt,
    Outcome outcome,
    long envelope,
    int place,
    boolean conflicting) {}
