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
 * <p>The virtual thread scheduler empties one of its queues before it looks at the next. If a whole
 * burst of requests were in one, all other virtual threads would wait for it: the messages of
 * workers, and earlier requests that had to wait for a lock.
 */
final class OrderedExecutor implements Executor {
  private final Executor threads;
  private final Semaphore permit = new Semaphore(1);

  /** Requests that have not begun; at most one for each connection. */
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
    } catch (RuntimeException | OutOfMemoryError notBegun) {
      releasePermit();
      throw notBegun;
    }
  }

  private void releasePermit() {
    permit.release();
    waiting.decrementAndGet();
  }
}
