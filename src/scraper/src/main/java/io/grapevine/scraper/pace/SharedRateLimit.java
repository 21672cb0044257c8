package io.grapevine.scraper.pace;

import io.grapevine.job.WorkType;
import java.time.Duration;

/**
 * A rate limit that all workers of a work type observe together, for example for the requests to
 * one server. Safe for use by many threads.
 */
@FunctionalInterface
public interface SharedRateLimit {
  /** How far into the future a turn can be reserved. */
  Duration MAX_WAIT = Duration.ofSeconds(3);

  /**
   * Reserves the next turn for a subject, unless it is further away than {@link #MAX_WAIT}: then
   * ask again when it is near. Takes up to a few seconds if other workers do not answer.
   *
   * @param subject what is rate-limited, such as a host name; other peers see only its digest
   * @param interval between two turns
   * @return time to wait until the turn
   */
  Duration reserve(WorkType type, String subject, Duration interval);
}
