package io.grapevine.coordination;

import io.grapevine.job.JobId;
import io.grapevine.libp2p.peer.PeerId;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Port: how a requester deals with the jobs that other requesters run on the same database. Each of
 * them can read all jobs, but only the one that runs a job may add to its history. The defaults are
 * those of a store that belongs to one peer. Safe for use by many threads.
 */
public interface SharedStore {
  /** For a store that no other requester uses. */
  SharedStore NONE = new SharedStore() {};

  /** The other requester that runs a job; empty if the job is over, unknown, or runs here. */
  default Optional<PeerId> requesterOf(JobId job) {
    return Optional.empty();
  }

  /**
   * Reports the changes that other requesters make, on a thread of the store.
   *
   * @param changed gets each job that has new entries in its history
   * @param missed is called when reports may have been lost, as after an outage of the database
   */
  default void watch(Consumer<JobId> changed, Runnable missed) {}
}
