package io.grapevine.coordination.store;

import io.grapevine.job.CallbackStatus;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Stores the callbacks that this peer has to send: those for its own finished jobs, and those taken
 * over from dead requesters on the same database. The store adds a callback in the same transaction
 * as its job's outcome.
 *
 * <p>Thread-safe. Methods block on the store, and throw {@code StoreAccessException} if it fails.
 */
public interface CallbackStore {
  /**
   * The callback of a finished job.
   *
   * @param client the client that submitted the job
   * @param receiver the URL's host and port, used to group callbacks by server
   */
  record Entry(JobId job, String client, String receiver, CallbackStatus status) {
    /** Returns a copy with the given status. */
    public Entry with(CallbackStatus next) {
      return new Entry(job, client, receiver, next);
    }
  }

  /**
   * Lists pending callbacks by the time of their next attempt, including ones that are not due yet.
   * Callbacks for the given receivers and clients are excluded.
   */
  List<Entry> pending(Set<String> exceptReceivers, Set<String> exceptClients, int limit);

  /** The number of pending callbacks of each client that has any. */
  Map<String, Integer> pendingByClient();

  /**
   * Claims delivery attempts for this peer. This is a compare-and-set on the number of attempts, so
   * of several peers that begin the same attempt, only one succeeds.
   *
   * @param attempts the callbacks, each with the status returned by {@link
   *     CallbackStatus#attempted}
   * @return the callbacks that the caller may send
   */
  List<Entry> claim(List<Entry> attempts);

  /**
   * Reads the job of a callback from the database, bypassing the store's cache, which may not have
   * the outcome yet. Returns empty if the job is deleted or damaged.
   */
  Optional<Job> job(JobId id);

  /**
   * Records the result of an attempt. Returns false if a later attempt has been claimed meanwhile,
   * or the job was deleted.
   */
  boolean record(Entry result);

  /** Sets the listener that runs whenever a callback is added. It must not block. */
  void onAdded(Runnable listener);
}
