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
 * The thread that runs the scheduler and the worker of a peer. It runs the entries of the mailbox,
 * and calls each {@link DeadlineListener} at its time. The thread survives an entry that throws an
 * exception or runs out of memory. If another fault ends it, {@link #hasDied} says so.
 */
public final class EventLoop {
  private static final Logger LOG = LoggerFactory.getLogger(EventLoop.class);

  /** Longest wait, so that a wrong clock cannot stop the loop. */
  private static final Duration MAX_SLEEP = Duration.ofSeconds(1);

  /** The most entries that run in one iteration, before the timers are looked at. */
  private static final int MAX_PER_ITERATION = 128;

  private static final Duration MAX_STALL = Duration.ofSeconds(30);

  private final Mailbox mailbox;
  private final InstantSource clock;
  private final Consumer<String> onFault;
  private final List<DeadlineListener> timed = new ArrayList<>();
  private final Thread thread;
  private Runnable afterEach = () -> {};

  /** When the probe that has not run yet was posted, by {@link System#nanoTime}. */
  private volatile @Nullable Long probedAt;

  /**
   * @param name the name of the thread
   * @param capacity the capacity of the mailbox, per priority
   * @param onFault a callback that gets a description of each exception of an entry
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

  /**
   * Posts an entry. Returns false if the queue for its priority is full or the loop has stopped.
   */
  public boolean post(EventPriority lane, Runnable entry) {
    return mailbox.offer(lane, entry);
  }

  /** The number of queued entries. */
  public int waiting() {
    return mailbox.size();
  }

  /** Whether the thread has ended without a {@link #stop}. Only a restart of the peer helps. */
  public boolean hasDied() {
    return thread.getState() == Thread.State.TERMINATED && !mailbox.isClosed();
  }

  /** Whether the loop has not got to the probe of an earlier call for half a minute. */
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
          "only " + thread.getName() + " may do this, not " + Thread.currentThread().getName());
    }
  }

  /** Accepts no more entries, runs those that wait, and ends the thread. */
  public void stop(Duration limit) throws InterruptedException {
    mailbox.close();
    if (Thread.currentThread() != thread && !thread.join(limit)) {
      LOG.warn("{} does not end within {} and is abandoned", thread.getName(), limit);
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
        callWhatIsDue();
        guarded(afterEach);
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  private void callWhatIsDue() {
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
      LOG.error("an entry of {} failed; the loop continues", thread.getName(), fault);
      onFault.accept("an entry of the loop failed: " + fault);
    }
  }
}
