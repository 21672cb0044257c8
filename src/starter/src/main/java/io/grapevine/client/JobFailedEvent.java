package io.grapevine.client;

/**
 * An application event for a job that finished without a result and was not cancelled. Only one
 * instance of the application publishes it, on a background thread. The event is not persisted, so
 * it can be lost in a crash or if 10 000 events are already queued.
 */
public record JobFailedEvent(JobInfo job) {}
