package io.grapevine.coordination;

import io.grapevine.job.Content;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.StoredAttempt;
import io.grapevine.worker.StoredResult;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Port: stores the results of a worker until their requesters acknowledge them, and its
 * long-running attempts. No call waits. Changes take effect in their order.
 */
public interface ResultStore {
  /** Lists the stored results, also those of an earlier process. */
  CompletableFuture<List<StoredResult>> recall();

  /** Completes when the result can be loaded, even after a crash. */
  CompletableFuture<Void> store(StoredResult about, Content result);

  /** Completes with what was stored; fails if that cannot be read. */
  CompletableFuture<Content> load(Assignment assignment);

  /** Removes a stored result. */
  void forget(Assignment assignment);

  /** Lists the stored attempts, also those of an earlier process. */
  CompletableFuture<List<StoredAttempt>> recallAttempts();

  /**
   * Stores an attempt. If that fails, or its payload has more than 2 MiB, it is not resumed after a
   * restart.
   */
  void storeAttempt(StoredAttempt attempt);

  /** Removes a stored attempt. */
  void forgetAttempt(Assignment assignment);
}
