package io.grapevine.scheduler;

import io.grapevine.job.Priority;
import java.util.Map;

/**
 * The numbers of jobs and writes of a scheduler.
 *
 * @param active unfinished jobs that have had an award
 * @param waiting jobs that wait for their turn, by priority
 * @param unfinished all jobs without an outcome, those that are being written included
 * @param unwritten entries that wait for the journal
 */
public record SchedulerLoad(
    int active, Map<Priority, Integer> waiting, int unfinished, int unwritten) {}
