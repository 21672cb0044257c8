package io.grapevine.run.receive;

import io.grapevine.job.Job;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.store.ProjectCache;
import io.grapevine.run.store.Run;
import java.io.IOException;

/** Brings the results of one job or batch into the user's folder. Each call is safe to repeat. */
public sealed interface Landing permits SingleLanding, SweepLanding {

  /** The landing for the job that a run has now. */
  static Landing of(Run run, RunJobs jobs, ProjectCache cache) throws IOException {
    return run.items().isSweep()
        ? new SweepLanding(run, jobs, cache)
        : new SingleLanding(run, jobs, cache);
  }

  /** Lands the results that have come while the job goes on. */
  default void collect(Job job) throws IOException {}

  /**
   * Lands the rest, once the job is over.
   *
   * @throws IOException if some files are not here. All others are here then
   */
  Run.Ending finish(Job job) throws IOException;
}
