package io.grapevine.coordination.store;

import io.grapevine.job.JobId;
import java.util.Optional;
import java.util.Set;

/**
 * Reads what {@link Retries} needs to know about a <em>series</em>, which is a job without a parent
 * together with its retries. Methods block on the store. Thread-safe.
 */
public interface JobSeries {
  /** Returns the latest stored job of the given job's series, or else the given job. */
  JobId latest(JobId job);

  /** Returns the number of retries in the job's series. */
  int countRetries(JobId job);

  /** Returns the job's predecessors that are known to have succeeded, including deleted ones. */
  Set<JobId> metPredecessors(JobId job);

  /**
   * Whether a retry cannot use the job's list of children, because the list was refused or is
   * damaged, or because a file of its tree was evicted.
   */
  boolean hasUnusableList(JobId job);

  /**
   * Finds an at-most-once descendant that has succeeded, but would run again in a retry of the job
   * because a parent above it has an unusable list.
   */
  Optional<JobId> findRepeatedAtMostOnce(JobId job);
}
