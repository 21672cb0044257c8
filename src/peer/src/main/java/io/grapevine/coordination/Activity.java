package io.grapevine.coordination;

import java.time.Duration;
import java.time.Instant;

/**
 * What happened to the jobs of a requester in one minute.
 *
 * @param minute its beginning
 * @param waiting most jobs and items of batches that waited at once
 * @param finished jobs and items that ended, with any outcome
 * @param started single jobs that got their first worker
 * @param waited how long these had waited, together
 */
public record Activity(Instant minute, int waiting, int finished, int started, Duration waited) {}
