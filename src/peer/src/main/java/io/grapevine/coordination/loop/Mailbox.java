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
 * <p>The priorities take turns by weighted round robin, so that none starves: of sixteen turns,
 * commands have eleven, attempts four, and gossip one. A turn that is not used goes to the highest
 * priority that has an entry. Only entries of the same priority keep their order.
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

  /** Adds an entry; false if there is no room or the mailbox is closed. */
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
   * The next entry.
   *
   * @param limitNanos the longest wait
   * @return the entry, or null if none came in time or the mailbox is closed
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

  /** The number of entries that wait. */
  int size() {
    lock.lock();
    try {
      return lanes.values().stream().mapToInt(Queue::size).sum();
    } finally {
      lock.unlock();
    }
  }

  /** Refuses new entries. Those that wait can still be taken. */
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
