package io.grapevine.job.message;

import io.grapevine.job.WorkType;
import java.time.Duration;

/**
 * A pace that all workers of a work type keep together, such as that of the requests to one server.
 * Safe for use by many threads.
 */
@FunctionalInterface
public interface SharedPace {
  /** Longest wait for a turn that is reserved. */
  Duration WAIT_MAX = Duration.ofSeconds(3);

  /**
   * Reserves the next turn for a subject, unless it is further away than {@link #WAIT_MAX}: then
   * ask again when it is near. Takes up to a few seconds if other workers do not answer.
   *
   * @param subject that the turns are about; other peers see only its digest
   * @param interval between two turns
   * @return time to wait until the turn
   */
  Duration reserve(WorkType type, String subject, Duration interval);
}
