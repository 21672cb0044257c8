package io.grapevine.client;

/**
 * The application event for a job that has ended without a result, and was not cancelled. One
 * instance publishes it, on a background thread. It is not stored, so a crash or a backlog of 10
 * 000 events can lose it.
 */
public record JobFailedEvent(JobInfo job) {}
