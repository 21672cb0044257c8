package io.grapevine.coordination.store;

import io.grapevine.job.Content;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.StoredResult;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Stores a worker's results until their requesters acknowledge them. No method blocks. Changes are
 * applied in call order.
 */
public interface ResultStore {
  /** Lists the stored results, including those left by an earlier process. */
  CompletableFuture<List<StoredResult>> recall();

  /** Stores a result. The future completes when the result is durable. */
  CompletableFuture<Void> store(StoredResult about, Content result);

  /**
   * Loads a result, or yields empty if it has been deleted. The future fails if the result cannot
   * be read.
   */
  CompletableFuture<Optional<Content>> load(Assignment assignment);

  void forget(Assignment assignment);
}
