package io.grapevine.work;

import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirements;

/** A handler that tells other peers what this worker can do at the moment. */
public interface ReadinessReporter extends WorkHandler {
  /**
   * The readiness of this worker for a job, for its bid: whether it can do the job now, how many
   * such jobs at once, and attributes that jobs can require, such as a model. Called for each offer
   * and once a second, so it must return immediately.
   *
   * @param wanted the hard requirements of the waiting jobs; their payloads are not known yet
   */
  Readiness readiness(Requirements wanted);
}
