package io.grapevine.coordination.store;

import io.grapevine.job.JobId;
import java.util.function.Consumer;

/**
 * Port: how a requester deals with the jobs that other requesters run on the same database. Each of
 * them can read all jobs, but only the one that runs a job may add to its history. The defaults are
 * those of a store that belongs to one peer. Safe for use by many threads.
 */
public interface SharedStore {
  /** For a store that no other requester uses. */
  SharedStore NONE = new SharedStore() {};

  /**
   * Reports the changes that other requesters make, on a thread of the store.
   *
   * @param changed a callback that gets each job that has new entries in its history
   * @param missed a callback that is called when reports may have been lost, as after an outage of
   *     the database
   */
  default void watch(Consumer<JobId> changed, Runnable missed) {}
}
