package io.grapevine.coordination.loop;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread that runs a peer's scheduler and worker. It executes the tasks in its mailbox, and
 * calls each {@link DeadlineListener} when its deadline is reached. The thread survives a task that
 * throws an exception or runs out of memory. If any other error kills it, {@link #hasDied} returns
 * true.
 */
public final class EventLoop {
  private static final Logger LOG = LoggerFactory.getLogger(EventLoop.class);

  /** Maximum sleep time, so that a faulty clock cannot stall the loop. */
  private static final Duration MAX_SLEEP = Duration.ofSeconds(1);

  /** Maximum number of tasks to run per iteration before checking the deadlines. */
  private static final int MAX_PER_ITERATION = 128;

  private static final Duration MAX_STALL = Duration.ofSeconds(30);

  private final Mailbox mailbox;
  private final InstantSource clock;
  private final Consumer<String> onFault;
  private final List<DeadlineListener> timed = new ArrayList<>();
  private final Thread thread;
  private Runnable afterEach = () -> {};

  /**
   * The {@link System#nanoTime} at which the pending liveness probe was posted, or null if none is
   * pending.
   */
  private volatile @Nullable Long probedAt;

  /**
   * @param name the name of the thread
   * @param capacity the capacity of the mailbox, per priority
   * @param onFault receives a description of each exception that a task throws
   */
  public EventLoop(String name, int capacity, InstantSource clock, Consumer<String> onFault) {
    this.mailbox = new Mailbox(capacity);
    this.clock = clock;
    this.onFault = onFault;
    this.thread = Thread.ofPlatform().daemon().name(name).unstarted(this::run);
  }

  /** Adds a listener. It must be called before {@link #start}. */
  public void add(DeadlineListener listener) {
    timed.add(listener);
  }

  /**
   * Sets an action that runs after each iteration, and at least once a second. It must be set
   * before {@link #start}.
   */
  public void afterEach(Runnable action) {
    afterEach = action;
  }

  public void start() {
    thread.start();
  }

  /** Queues a task. Returns false if the queue for its priority is full or the loop has stopped. */
  public boolean post(EventPriority lane, Runnable entry) {
    return mailbox.offer(lane, entry);
  }

  /** The number of queued tasks. */
  public int waiting() {
    return mailbox.size();
  }

  /**
   * Whether the thread has terminated without a call to {@link #stop}. The peer must then be
   * restarted.
   */
  public boolean hasDied() {
    return thread.getState() == Thread.State.TERMINATED && !mailbox.isClosed();
  }

  /**
   * Whether a probe posted by an earlier call has been pending for more than 30 seconds. Posts a
   * new probe if none is pending.
   */
  public boolean isStalled() {
    return isStalled(System.nanoTime());
  }

  boolean isStalled(long now) {
    Long since = probedAt;
    if (since == null) {
      probedAt = now;
      post(EventPriority.COMMANDS, () -> probedAt = null);
    }
    return since != null && !mailbox.isClosed() && now - since > MAX_STALL.toNanos();
  }

  /**
   * Checks that the caller runs on the loop thread.
   *
   * @throws IllegalStateException if it does not
   */
  public void requireOwnThread() {
    if (Thread.currentThread() != thread) {
      throw new IllegalStateException(
          "must be called on thread "
              + thread.getName()
              + ", not on "
              + Thread.currentThread().getName());
    }
  }

  /**
   * Stops accepting tasks, and waits up to {@code limit} for the thread to run the queued ones and
   * exit.
   */
  public void stop(Duration limit) throws InterruptedException {
    mailbox.close();
    if (Thread.currentThread() != thread && !thread.join(limit)) {
      LOG.warn(
          "Thread {} did not stop within {}; no longer waiting for it", thread.getName(), limit);
    }
  }

  private void run() {
    try {
      Runnable entry;
      while ((entry = mailbox.take(sleepNanos())) != null || !mailbox.isClosed()) {
        for (int count = 1; entry != null; count++) {
          guarded(entry);
          entry = count < MAX_PER_ITERATION ? mailbox.take(0) : null;
        }
        fireDueDeadlines();
        guarded(afterEach);
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  private void fireDueDeadlines() {
    Instant now = clock.instant();
    for (DeadlineListener listener : timed) {
      if (listener.nextDeadline().filter(at -> !at.isAfter(now)).isPresent()) {
        guarded(() -> listener.deadlineReached(now));
      }
    }
  }

  private long sleepNanos() {
    Instant now = clock.instant();
    Instant until = now.plus(MAX_SLEEP);
    for (DeadlineListener listener : timed) {
      until = min(until, listener.nextDeadline().orElse(until));
    }
    return Duration.between(now, max(now, until)).toNanos();
  }

  private void guarded(Runnable entry) {
    try {
      entry.run();
    } catch (RuntimeException | VirtualMachineError fault) {
      LOG.error("A task on event loop {} failed; the loop continues", thread.getName(), fault);
      onFault.accept("an event loop task failed: " + fault);
    }
  }
}
