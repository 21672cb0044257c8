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
 * <p>Each pass says how long to pause before the next one, and {@link #wake} ends that pause early.
 * A pass that throws is logged and repeated, whatever it has thrown. A scheduled executor would
 * instead drop the task for good and in silence, for example at an {@link OutOfMemoryError}. Passes
 * of one task never overlap, and a slow task delays no other.
 *
 * <p>Repeating cures most failures, but not a heap that stays full or a class that failed to load.
 * So the liveness probe asks {@link #broken} for the tasks that only a restart can help. Safe for
 * use by many threads.
 */
public final class PeriodicTask implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);

  /** A task is broken when this many passes in a row have thrown an {@link Error}. */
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

  /** One round of the work. */
  @FunctionalInterface
  public interface Pass {

    /**
     * Does the work that is due, and returns the pause before the next pass.
     *
     * @throws StoreAccessException if the store is unavailable, which is expected and is reported
     *     elsewhere
     */
    Duration run();
  }

  /**
   * Creates a task that does nothing before {@link #start}.
   *
   * @param name the name for its thread and for the log
   * @param retryDelay the delay after a pass that has thrown
   */
  public PeriodicTask(String name, Duration retryDelay, Pass pass) {
    this.retryDelay = retryDelay;
    this.pass = pass;
    this.thread = Thread.ofPlatform().name(name).daemon().unstarted(this::run);
  }

  /** Creates a task with a fixed pause between its passes. */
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
   * The pause after a query whose cost grows with the store: thirty times what it took, so that the
   * task uses about 3 % of one connection, but at most a minute.
   */
  public static Duration pauseAfter(long tookNanos, Duration least) {
    return Duration.ofNanos(
        Math.clamp(30 * tookNanos, least.toNanos(), TimeUnit.MINUTES.toNanos(1)));
  }

  /** The names of the tasks in this process whose thread has died, or that throw only errors. */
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

  /** Begins the first pass at once. */
  public void start() {
    RUNNING.add(this);
    thread.start();
  }

  /** Asks for a pass that begins after this call, without the pause. Does not block. */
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
          .log("The task {} failed, and is tried again", thread.getName());
    } catch (VirtualMachineError _) {
      // Logging needs memory too, and the next pass matters more than this line.
    }
  }

  /** Starts no further pass, and waits a few seconds for the current one. */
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
