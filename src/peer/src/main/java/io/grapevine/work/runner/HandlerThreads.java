package io.grapevine.work.runner;

import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Platform threads for work that may be CPU-bound. Everything else runs on virtual threads, which
 * share one carrier thread per processor, so a few CPU-bound virtual threads would stall the peer.
 */
final class HandlerThreads {

  private HandlerThreads() {}

  /**
   * Starts a new thread for each task, so that no thread-local state leaks between jobs. The caller
   * must limit the number of tasks.
   */
  static Executor unbounded(String name) {
    ThreadFactory threads = factory(name);
    return task -> threads.newThread(task).start();
  }

  /** Like {@link #unbounded}, but reuses idle threads. */
  static ExecutorService reused(String name) {
    return Executors.newCachedThreadPool(factory(name));
  }

  /** Creates a pool with one thread per processor and an unbounded queue. */
  static ThreadPoolExecutor perProcessor(String name) {
    int processors = Runtime.getRuntime().availableProcessors();
    var pool = (ThreadPoolExecutor) Executors.newFixedThreadPool(processors, factory(name));
    pool.setKeepAliveTime(1, TimeUnit.MINUTES);
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  private static ThreadFactory factory(String name) {
    return Thread.ofPlatform().daemon().name(name).inheritInheritableThreadLocals(false).factory();
  }
}
