package io.grapevine.ledger;

/**
 * Statistics of a ledger.
 *
 * @param entries the number of stored entries
 * @param conflicting the number of entries since startup in which a requester signed a second,
 *     different outcome for a job
 * @param dropped the number of outcomes that were dropped since startup because they arrived faster
 *     than the ledger could write them
 */
public record LedgerStats(long entries, long conflicting, long dropped) {}
