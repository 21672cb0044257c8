package io.grapevine.coordination;

import java.time.Duration;
import java.time.Instant;

/**
 * A requester's job statistics for one minute.
 *
 * @param minute the start of the minute
 * @param waiting the peak number of waiting jobs
 * @param finished the number of jobs that ended, with any outcome
 * @param started the number of jobs that were awarded to their first worker
 * @param waited the total time that the started jobs had waited
 */
public record Activity(Instant minute, int waiting, int finished, int started, Duration waited) {}
