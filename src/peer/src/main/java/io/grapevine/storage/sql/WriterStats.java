package io.grapevine.storage.sql;

/**
 * Statistics of the writer since the start.
 *
 * @param groups committed transactions
 * @param writes in them
 * @param commitNanos time of these transactions with their retries, in nanoseconds
 * @param failed writes that did not become durable
 * @param queued writes that wait now
 */
public record WriterStats(long groups, long writes, long commitNanos, long failed, int queued) {}
