package io.grapevine.storage.sql;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/** The writer's queue, bounded by the number of writes and their total size. */
final class WriteQueue {
  /** Maximum number of writes per transaction. */
  static final int MAX_GROUP = 512;

  /** The size in bytes at which no more writes are added to a group. */
  static final long MAX_GROUP_BYTES = 8L << 20;

  /**
   * The group size that indicates high load. After such a group, the writer lingers briefly to
   * collect more writes.
   */
  static final int LARGE_GROUP = 8;

  /**
   * How long the writer lingers after a large group. This is small compared to a job's latency
   * under load.
   */
  private static final long GATHER_NANOS = 1_000_000;

  private final int maxWrites;
  private final long maxBytes;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition filled = lock.newCondition();
  private final Condition gathered = lock.newCondition();
  private final Queue<Waiting> queue = new ArrayDeque<>();
  private final List<Waiting> urgent = new ArrayList<>();
  private long bytes;

  /** The earliest {@link System#nanoTime} at which a queued write's delay expires. */
  private long dueAt;

  private volatile boolean closed;

  WriteQueue(int maxWrites, long maxBytes) {
    this.maxWrites = maxWrites;
    this.maxBytes = maxBytes;
  }

  /**
   * Adds a write.
   *
   * @param share the fraction of the queue, from 0 to 1, that may be full once this write is added
   * @return false if the queue is full or closed
   */
  boolean offer(Waiting waiting, double share) {
    lock.lock();
    try {
      boolean full =
          queue.size() >= maxWrites * share
              || (!queue.isEmpty() && bytes + waiting.size() > maxBytes * share);
      if (closed || full) {
        return false;
      }
      long due = System.nanoTime() + waiting.delay().toNanos();
      boolean isSooner = queue.isEmpty() || due - dueAt < 0;
      if (isSooner) {
        dueAt = due;
      }
      queue.add(waiting);
      bytes += waiting.size();
      filled.signal();
      if (queue.size() == MAX_GROUP || isSooner) {
        gathered.signal();
      }
      return true;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Adds a write ahead of all regular writes, even if the queue is full. Returns false if the queue
   * is closed.
   */
  boolean offerUrgent(Waiting waiting) {
    lock.lock();
    try {
      filled.signal();
      gathered.signal();
      return !closed && urgent.add(waiting);
    } finally {
      lock.unlock();
    }
  }

  /** Removes and returns the urgent writes. Does not wait if there are none. */
  List<Waiting> takeUrgent() {
    lock.lock();
    try {
      List<Waiting> taken = List.copyOf(urgent);
      urgent.clear();
      return taken;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Blocks until the next group is ready, which is as soon as the delay of any queued write has
   * elapsed. Returns an empty list once the queue is closed and drained.
   *
   * @param underLoad whether the last group was large, so that the writer lingers for more writes
   */
  List<Waiting> next(boolean underLoad) throws InterruptedException {
    lock.lockInterruptibly();
    try {
      while (queue.isEmpty() && urgent.isEmpty() && !closed) {
        filled.await();
      }
      long earliest = System.nanoTime() + (underLoad ? GATHER_NANOS : 0);
      while (queue.size() < MAX_GROUP && urgent.isEmpty() && !closed) {
        long now = System.nanoTime();
        long left = Math.max(earliest - now, dueAt - now);
        if (left <= 0) {
          break;
        }
        var _ = gathered.awaitNanos(left);
      }
      if (!urgent.isEmpty()) {
        return takeUrgent();
      }
      List<Waiting> group = new ArrayList<>();
      long taken = 0;
      while (!queue.isEmpty() && group.size() < MAX_GROUP && taken < MAX_GROUP_BYTES) {
        Waiting waiting = queue.remove();
        bytes -= waiting.size();
        taken += waiting.size();
        group.add(waiting);
      }
      return group;
    } finally {
      lock.unlock();
    }
  }

  /** How long the oldest write has waited beyond its delay; zero if there is none. */
  Duration lag() {
    lock.lock();
    try {
      return queue.isEmpty() ? Duration.ZERO : queue.element().lag();
    } finally {
      lock.unlock();
    }
  }

  int size() {
    lock.lock();
    try {
      return queue.size();
    } finally {
      lock.unlock();
    }
  }

  boolean isClosed() {
    return closed;
  }

  /** Stops accepting writes. Writes that are already queued can still be taken. */
  void close() {
    lock.lock();
    try {
      closed = true;
      filled.signalAll();
      gathered.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /**
   * A write in the queue.
   *
   * @param delay how long it may wait for other writes to share its commit
   * @param done a future that completes when it is durable
   * @param since the {@link System#nanoTime} at which it was submitted
   */
  record Waiting(Write write, long size, Duration delay, CompletableFuture<Void> done, long since) {
    Waiting(Write write, long size, Duration delay, CompletableFuture<Void> done) {
      this(write, size, delay, done, System.nanoTime());
    }

    Duration lag() {
      return Duration.ofNanos(System.nanoTime() - since).minus(delay);
    }
  }
}
