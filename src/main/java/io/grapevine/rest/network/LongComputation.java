package io.grapevine.rest.network;

import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/**
 * Runs computations that take seconds, one at a time, on a platform thread. On virtual threads,
 * which never yield while they compute, a few requests could stop every job of the peer.
 */
final class LongComputation {

  private final Semaphore turn = new Semaphore(1);

  /**
   * Runs a computation and waits for its result.
   *
   * @throws ProblemException if another one is running
   */
  <T> T run(Supplier<T> computation) {
    if (!turn.tryAcquire()) {
      throw ProblemException.temporary(
          ProblemType.OVERLOADED,
          "This peer runs such a computation for another request. Retry later.");
    }
    try {
      return CompletableFuture.supplyAsync(
              computation,
              task -> Thread.ofPlatform().name("grapevine-computation").daemon().start(task))
          .join();
    } catch (CompletionException failed) {
      throw failed.getCause() instanceof RuntimeException cause ? cause : failed;
    } finally {
      turn.release();
    }
  }
}
