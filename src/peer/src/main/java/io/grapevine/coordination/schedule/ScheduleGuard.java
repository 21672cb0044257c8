package io.grapevine.coordination.schedule;

import io.grapevine.job.JobSpec;
import java.util.Optional;

/** Port: decides at each tick whether the client of a schedule may still submit its job. */
@FunctionalInterface
public interface ScheduleGuard {
  /** For a peer without API keys. */
  ScheduleGuard NONE = _ -> Optional.empty();

  /** A sentence that says why the key of this job's client may not submit it; empty if it may. */
  Optional<String> objection(JobSpec job);
}
