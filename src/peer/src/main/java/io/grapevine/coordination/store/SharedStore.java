package io.grapevine.coordination.store;

import io.grapevine.job.JobId;
import java.util.function.Consumer;

/**
 * Observes the jobs that other requesters run on the same database. Every requester can read all
 * jobs, but only the one that runs a job may append to its history. The default implementation is
 * for a store that is not shared. Thread-safe.
 */
public interface SharedStore {
  /** For a store that no other requester uses. */
  SharedStore NONE = new SharedStore() {};

  /**
   * Subscribes to changes made by other requesters. The callbacks run on one of the store's
   * threads.
   *
   * @param changed called for each job that has new history entries
   * @param missed called when notifications may have been lost, for example after a database outage
   */
  default void watch(Consumer<JobId> changed, Runnable missed) {}
}
