package io.grapevine.scheduler;

/**
 * The numbers of jobs and writes of a scheduler.
 *
 * @param active unfinished jobs that have had an award
 * @param unfinished all jobs without an outcome, those that are being written included
 * @param unwritten entries that wait for the journal
 */
public record SchedulerLoad(int active, int unfinished, int unwritten) {}
