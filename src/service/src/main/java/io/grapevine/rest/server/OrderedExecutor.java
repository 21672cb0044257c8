package io.grapevine.rest.server;

import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Starts requests in arrival order, each only once the previous one is running on a carrier thread.
 *
 * <p>The virtual thread scheduler drains one of its queues before it polls the next. If a burst of
 * requests were all in one queue, they would delay every other virtual thread, including those that
 * handle worker messages and earlier requests that had blocked on a lock.
 */
final class OrderedExecutor implements Executor {
  private final Executor threads;
  private final Semaphore permit = new Semaphore(1);

  /** The number of requests that have not started yet; at most one per connection. */
  private final AtomicInteger waiting = new AtomicInteger();

  /** Starts the queued requests one by one, on a single thread that exits when idle. */
  private final Executor backlog =
      new ThreadPoolExecutor(
          0,
          1,
          1,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          Thread.ofPlatform().daemon().name("http-backlog").factory());

  /**
   * @param threads an executor that gives each request a thread of its own
   */
  OrderedExecutor(Executor threads) {
    this.threads = threads;
  }

  @Override
  public void execute(Runnable request) {
    if (waiting.getAndIncrement() == 0) {
      begin(request);
    } else {
      backlog.execute(() -> begin(request));
    }
  }

  private void begin(Runnable request) {
    permit.acquireUninterruptibly();
    try {
      threads.execute(
          () -> {
            releasePermit();
            request.run();
          });
    } catch (RuntimeException | OutOfMemoryError notStarted) {
      releasePermit();
      throw notStarted;
    }
  }

  private void releasePermit() {
    permit.release();
    waiting.decrementAndGet();
  }
}
