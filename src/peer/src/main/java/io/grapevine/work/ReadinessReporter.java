package io.grapevine.work;

import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirements;

/** A handler that reports whether this worker can currently run its jobs. */
public interface ReadinessReporter extends WorkHandler {
  /**
   * Returns the readiness to report in a bid: whether this worker can run the job now, how many
   * such jobs it can run concurrently, and attributes that jobs can require, such as a model.
   * Called for each offer and once a second, so it must return immediately.
   *
   * @param wanted the hard requirements of the waiting jobs; their payloads are not known yet
   */
  Readiness readiness(Requirements wanted);
}
