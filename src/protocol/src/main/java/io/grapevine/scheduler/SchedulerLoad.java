package io.grapevine.scheduler;

/**
 * Counts of a scheduler's jobs and pending writes.
 *
 * @param active the number of jobs that have a worker, plus grants that are not yet bound to a job
 * @param unfinished the number of jobs in memory and claims in flight, plus the due jobs in the
 *     store if it is not durable
 * @param unwritten the number of history entries that are waiting to be written
 */
public record SchedulerLoad(int active, int unfinished, int unwritten) {}
