package io.grapevine.coordination.store;

import io.grapevine.job.Content;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.StoredResult;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Port: stores the results of a worker until their requesters acknowledge them. No call waits.
 * Changes take effect in their order.
 */
public interface ResultStore {
  /** Lists the stored results, also those of an earlier process. */
  CompletableFuture<List<StoredResult>> recall();

  /** Stores a result. The future completes when the result is durable. */
  CompletableFuture<Void> store(StoredResult about, Content result);

  /**
   * Loads a result, which is absent if it was forgotten meanwhile. The future fails if the result
   * cannot be read.
   */
  CompletableFuture<Optional<Content>> load(Assignment assignment);

  void forget(Assignment assignment);
}
