package io.grapevine.coordination.loop;

import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * A queue with priorities, for one reader and any number of writers. A writer never blocks: its
 * entry is rejected if the queue is full.
 *
 * <p>Priorities are served by weighted round robin, so that none starves: out of every sixteen
 * polls, eleven prefer commands, four prefer attempts, and one prefers gossip. If the preferred
 * queue is empty, the highest non-empty priority is served. Order is preserved only within a
 * priority.
 */
final class Mailbox {
  private static final EventPriority[] PREFERRED = EventPriority.values();

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final Map<EventPriority, Queue<Runnable>> lanes = new EnumMap<>(EventPriority.class);
  private final int capacity;
  private long taken;
  private volatile boolean closed;

  /**
   * @param capacity the maximum number of entries of each bounded priority
   */
  Mailbox(int capacity) {
    this.capacity = capacity;
    for (EventPriority lane : PREFERRED) {
      lanes.put(lane, new ArrayDeque<>());
    }
  }

  /** Adds an entry. Returns false if the queue is full or the mailbox is closed. */
  boolean offer(EventPriority lane, Runnable entry) {
    lock.lock();
    try {
      Queue<Runnable> queue = queue(lane);
      if (closed || (lane != EventPriority.COMMANDS && queue.size() >= capacity)) {
        return false;
      }
      queue.add(entry);
      changed.signal();
      return true;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Removes and returns the next entry, waiting if necessary.
   *
   * @param limitNanos the maximum time to wait
   * @return the entry, or null if the wait timed out or the mailbox is closed and empty
   */
  @Nullable Runnable take(long limitNanos) throws InterruptedException {
    lock.lockInterruptibly();
    try {
      long left = limitNanos;
      Runnable entry = poll();
      while (entry == null && !closed && left > 0) {
        left = changed.awaitNanos(left);
        entry = poll();
      }
      return entry;
    } finally {
      lock.unlock();
    }
  }

  /** The number of queued entries. */
  int size() {
    lock.lock();
    try {
      return lanes.values().stream().mapToInt(Queue::size).sum();
    } finally {
      lock.unlock();
    }
  }

  /** Rejects new entries from now on. Queued entries can still be taken. */
  void close() {
    lock.lock();
    try {
      closed = true;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  boolean isClosed() {
    return closed;
  }

  private @Nullable Runnable poll() {
    Runnable entry = queue(nextTurn()).poll();
    for (int i = 0; entry == null && i < PREFERRED.length; i++) {
      entry = queue(PREFERRED[i]).poll();
    }
    if (entry != null) {
      taken++;
    }
    return entry;
  }

  private EventPriority nextTurn() {
    return switch ((int) (taken % 16)) {
      case 1, 5, 9, 13 -> EventPriority.ATTEMPTS;
      case 15 -> EventPriority.GOSSIP;
      default -> EventPriority.COMMANDS;
    };
  }

  private Queue<Runnable> queue(EventPriority lane) {
    return Objects.requireNonNull(lanes.get(lane));
  }
}
