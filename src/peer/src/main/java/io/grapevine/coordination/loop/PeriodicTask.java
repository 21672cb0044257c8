package io.grapevine.coordination.loop;

import io.grapevine.coordination.StoreAccessException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Work that a peer repeats in the background, such as renewing a lease or deleting old jobs.
 *
 * <p>Each pass returns the delay before the next one, and {@link #wake} cuts that delay short. If a
 * pass throws anything, the failure is logged and the pass is retried. A scheduled executor would
 * instead silently cancel the task, for example after an {@link OutOfMemoryError}. Passes of one
 * task never overlap, and each task has its own thread, so a slow task cannot delay others.
 *
 * <p>Retrying fixes most failures, but not an exhausted heap or a class that failed to load. The
 * liveness probe therefore calls {@link #broken} to find tasks that require a restart. Thread-safe.
 */
public final class PeriodicTask implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);

  /**
   * Number of consecutive passes that must throw an {@link Error} for a task to count as broken.
   */
  static final int MAX_ERRORS = 10;

  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(5);

  /**
   * The running tasks of all peers in this process, since liveness is a property of the process.
   */
  private static final Set<PeriodicTask> RUNNING = ConcurrentHashMap.newKeySet();

  private final Duration retryDelay;
  private final Pass pass;
  private final Thread thread;
  private final Semaphore wakeUps = new Semaphore(0);
  private final AtomicInteger errors = new AtomicInteger();
  private volatile boolean isClosed;

  /** A single execution of the task. */
  @FunctionalInterface
  public interface Pass {

    /**
     * Performs the work that is due, and returns the delay before the next pass.
     *
     * @throws StoreAccessException if the store is unavailable, which is expected and is reported
     *     elsewhere
     */
    Duration run();
  }

  /**
   * Creates a task, which stays idle until {@link #start} is called.
   *
   * @param name the thread name, which also appears in log messages
   * @param retryDelay the delay after a pass that has thrown
   */
  public PeriodicTask(String name, Duration retryDelay, Pass pass) {
    this.retryDelay = retryDelay;
    this.pass = pass;
    this.thread = Thread.ofPlatform().name(name).daemon().unstarted(this::run);
  }

  /** Creates a task with a fixed delay between passes. */
  public static PeriodicTask every(Duration delay, String name, Runnable work) {
    return new PeriodicTask(
        name,
        delay,
        () -> {
          work.run();
          return delay;
        });
  }

  /**
   * Returns the delay to use after a query whose cost grows with the store. The delay is 30 times
   * the query's duration, so that the task uses about 3% of one connection, but at least {@code
   * least} and at most one minute.
   */
  public static Duration delayAfter(long tookNanos, Duration least) {
    return Duration.ofNanos(
        Math.clamp(30 * tookNanos, least.toNanos(), TimeUnit.MINUTES.toNanos(1)));
  }

  /**
   * Returns the names of the tasks in this process whose thread has died or that keep throwing
   * {@link Error}s.
   */
  public static List<String> broken() {
    return RUNNING.stream()
        .filter(
            task ->
                task.errors.get() >= MAX_ERRORS
                    || task.thread.getState() == Thread.State.TERMINATED)
        .filter(task -> !task.isClosed)
        .map(task -> task.thread.getName())
        .sorted()
        .toList();
  }

  /** Starts the task. The first pass runs immediately. */
  public void start() {
    RUNNING.add(this);
    thread.start();
  }

  /** Requests another pass as soon as possible, skipping the current delay. Does not block. */
  public void wake() {
    if (wakeUps.availablePermits() == 0) {
      wakeUps.release();
    }
  }

  /** Whether a long pass should return, because the task is being closed. */
  public boolean isClosed() {
    return isClosed;
  }

  private void run() {
    try {
      while (!isClosed) {
        var _ = wakeUps.tryAcquire(runOnce().toNanos(), TimeUnit.NANOSECONDS);
        wakeUps.drainPermits();
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  private Duration runOnce() {
    try {
      Duration delay = pass.run();
      errors.set(0);
      return delay;
    } catch (Throwable failure) {
      errors.set(failure instanceof Error ? errors.get() + 1 : 0);
      report(failure);
      return retryDelay;
    }
  }

  private void report(Throwable failure) {
    try {
      LOG.atLevel(failure instanceof StoreAccessException || isClosed ? Level.DEBUG : Level.ERROR)
          .setCause(failure)
          .log("The task {} failed and will be retried", thread.getName());
    } catch (VirtualMachineError _) {
      // Logging can run out of memory too. Drop the message so that the task keeps running.
    }
  }

  /** Stops the task, and waits a few seconds for the current pass to finish. */
  @Override
  public void close() {
    isClosed = true;
    RUNNING.remove(this);
    wakeUps.release();
    try {
      if (thread.isAlive() && !thread.join(CLOSE_LIMIT)) {
        LOG.debug("The task {} is still running", thread.getName());
      }
    } catch (InterruptedException hurried) {
      Thread.currentThread().interrupt();
    }
  }
}
