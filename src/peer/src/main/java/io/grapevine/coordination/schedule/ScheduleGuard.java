package io.grapevine.coordination.schedule;

import io.grapevine.job.JobSpec;
import java.util.Optional;

/** Checks at each tick whether a schedule's client may still submit its job. */
@FunctionalInterface
public interface ScheduleGuard {
  /** Allows every job. Used by peers without API keys. */
  ScheduleGuard NONE = _ -> Optional.empty();

  /**
   * Returns a sentence that explains why the client's API key may not submit the job, or empty if
   * it may.
   */
  Optional<String> objection(JobSpec job);
}
