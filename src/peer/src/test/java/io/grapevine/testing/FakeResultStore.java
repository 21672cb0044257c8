package io.grapevine.testing;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.store.ResultStore;
import io.grapevine.job.Content;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.StoredResult;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Results in a map. */
public final class FakeResultStore implements ResultStore {
  private final Map<StoredResult, Content> results = new HashMap<>();
  private boolean failsToRecall;

  /** Makes {@link #recall} fail from now on. */
  public synchronized FakeResultStore failingToRecall() {
    failsToRecall = true;
    return this;
  }

  @Override
  public synchronized CompletableFuture<List<StoredResult>> recall() {
    if (failsToRecall) {
      return CompletableFuture.failedFuture(new StoreAccessException("the disk cannot be read"));
    }
    return CompletableFuture.completedFuture(List.copyOf(results.keySet()));
  }

  @Override
  public synchronized CompletableFuture<Void> store(StoredResult about, Content result) {
    results.put(about, result);
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public synchronized CompletableFuture<Optional<Content>> load(Assignment assignment) {
    return CompletableFuture.completedFuture(
        results.entrySet().stream()
            .filter(kept -> kept.getKey().assignment().equals(assignment))
            .map(Map.Entry::getValue)
            .findFirst());
  }

  @Override
  public synchronized void forget(Assignment assignment) {
    results.keySet().removeIf(about -> about.assignment().equals(assignment));
  }
}
