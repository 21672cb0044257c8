package io.grapevine.coordination.store;

import io.grapevine.job.CallbackStatus;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Port: the callbacks that this peer has to send. They are those of its own finished jobs, and
 * those of dead requesters on the same database. The store adds a callback in the transaction that
 * stores the outcome of its job.
 *
 * <p>Safe for use by many threads. Methods wait for the store, and throw {@code
 * StoreAccessException} if it fails.
 */
public interface CallbackStore {
  /**
   * The callback of a finished job.
   *
   * @param client the client that submitted the job
   * @param receiver the host and port of the URL, which callbacks to one server have in common
   */
  record Entry(JobId job, String client, String receiver, CallbackStatus status) {
    /** The same callback with another status. */
    public Entry with(CallbackStatus next) {
      return new Entry(job, client, receiver, next);
    }
  }

  /**
   * Pending callbacks in the order of their next attempts, whether or not these are due. Those of
   * the given receivers and clients are left out.
   */
  List<Entry> pending(Set<String> exceptReceivers, Set<String> exceptClients, int limit);

  /** The number of pending callbacks of each client that has any. */
  Map<String, Integer> pendingByClient();

  /**
   * Claims delivery attempts for this peer. This is a compare-and-set on the number of attempts, so
   * of several peers that begin the same attempt, only one succeeds.
   *
   * @param attempts callbacks with the status that {@link CallbackStatus#attempted} has given
   * @return the callbacks that the caller may send
   */
  List<Entry> claim(List<Entry> attempts);

  /**
   * Reads the job of a callback from the database, bypassing the store's cache, which may not have
   * the outcome yet. Returns empty if the job is deleted or damaged.
   */
  Optional<Job> job(JobId id);

  /** Records the result of an attempt, unless a later attempt has been claimed meanwhile. */
  void record(Entry result);

  /** Sets the listener that runs when a callback was added. It must not block. */
  void onAdded(Runnable listener);
}
