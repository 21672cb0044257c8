package io.grapevine.storage.sql;

/**
 * Cumulative statistics of the writer since startup.
 *
 * @param groups the number of committed transactions
 * @param writes the number of writes in the committed transactions
 * @param commitNanos the total time of the committed transactions with their retries, in
 *     nanoseconds
 * @param failed the number of writes that did not become durable
 * @param queued the number of currently queued writes
 */
public record WriterStats(long groups, long writes, long commitNanos, long failed, int queued) {}
