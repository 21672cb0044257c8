package io.grapevine.scheduler;

/**
 * The numbers of jobs and writes of a scheduler.
 *
 * @param active the jobs that have a worker, and the grants that still wait for their job
 * @param unfinished the jobs in memory, the open claims, and the due jobs in a store that is not
 *     durable
 * @param unwritten the number of entries that wait for the store
 */
public record SchedulerLoad(int active, int unfinished, int unwritten) {}
