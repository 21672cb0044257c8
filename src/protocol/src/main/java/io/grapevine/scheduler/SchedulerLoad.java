package io.grapevine.scheduler;

/**
 * The numbers of jobs and writes of a scheduler.
 *
 * @param active jobs that have a worker
 * @param unfinished the jobs in memory, and the due ones in a store that is not durable
 * @param unwritten entries that wait for the journal
 */
public record SchedulerLoad(int active, int unfinished, int unwritten) {}
