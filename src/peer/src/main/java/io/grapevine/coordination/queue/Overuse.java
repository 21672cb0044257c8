package io.grapevine.coordination.queue;

import java.time.Duration;

/**
 * Says that protected jobs fill the store's limit on results, and that a client holds too much of
 * it to add more.
 *
 * @param bytes the size of the client's protected jobs
 * @param limit the limit for all clients together, in bytes
 * @param keptAtLeast how long a finished job is protected
 */
public record Overuse(long bytes, long limit, Duration keptAtLeast) {}
