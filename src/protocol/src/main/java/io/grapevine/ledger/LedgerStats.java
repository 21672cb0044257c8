package io.grapevine.ledger;

/**
 * Statistics of a ledger.
 *
 * @param entries the number of entries that are kept
 * @param conflicting the number of entries since the start in which a requester stated a second,
 *     different outcome of a job
 * @param dropped the number of outcomes since the start that arrived faster than the ledger could
 *     be written
 */
public record LedgerStats(long entries, long conflicting, long dropped) {}
