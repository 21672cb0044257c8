package io.grapevine.storage.sql;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/** The queue of the writer, limited by number and by bytes. */
final class WriteQueue {
  /** Most writes in one transaction. */
  static final int GROUP_MAX = 512;

  /** A group that has this many bytes is complete. */
  static final long GROUP_BYTES_MAX = 8L << 20;

  /** After a group of this size the next one waits a moment, so that it is large too. */
  static final int LARGE_GROUP = 8;

  /** That moment, a fraction of the time that a job takes under load. */
  private static final long GATHER_NANOS = 1_000_000;

  /** How long writes for which nothing waits are held back for one that is awaited. */
  private static final long LAZY_NANOS = 5_000_000;

  private final int writesMax;
  private final long bytesMax;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition filled = lock.newCondition();
  private final Condition gathered = lock.newCondition();
  private final Queue<Waiting> queue = new ArrayDeque<>();
  private long bytes;
  private int awaited;
  private volatile boolean closed;

  WriteQueue(int writesMax, long bytesMax) {
    this.writesMax = writesMax;
    this.bytesMax = bytesMax;
  }

  /**
   * Adds a write.
   *
   * @param share of the queue, from 0 to 1, that this write and all before it may fill
   * @return false if there is no room
   */
  boolean offer(Waiting waiting, double share) {
    lock.lock();
    try {
      boolean full =
          queue.size() >= writesMax * share
              || (!queue.isEmpty() && bytes + waiting.size() > bytesMax * share);
      if (closed || full) {
        return false;
      }
      queue.add(waiting);
      bytes += waiting.size();
      awaited += waiting.isAwaited() ? 1 : 0;
      filled.signal();
      if (queue.size() == GROUP_MAX || (waiting.isAwaited() && awaited == 1)) {
        gathered.signal();
      }
      return true;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits for the next group. It is returned at once if it has an awaited write, and else after a
   * few milliseconds. Empty when the queue is closed and empty.
   *
   * @param underLoad whether the last group was large, so that this one may gather
   */
  List<Waiting> next(boolean underLoad) throws InterruptedException {
    lock.lockInterruptibly();
    try {
      while (queue.isEmpty() && !closed) {
        filled.await();
      }
      long left = underLoad ? GATHER_NANOS : LAZY_NANOS;
      while (left > 0 && (underLoad || awaited == 0) && queue.size() < GROUP_MAX && !closed) {
        left = gathered.awaitNanos(left);
      }
      List<Waiting> group = new ArrayList<>();
      long taken = 0;
      while (!queue.isEmpty() && group.size() < GROUP_MAX && taken < GROUP_BYTES_MAX) {
        Waiting waiting = queue.remove();
        bytes -= waiting.size();
        taken += waiting.size();
        awaited -= waiting.isAwaited() ? 1 : 0;
        group.add(waiting);
      }
      return group;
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

  /** Refuses new writes. Those that wait can still be read. */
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
   * @param isAwaited whether something waits until the write is durable
   * @param done completed when it is
   */
  record Waiting(Write write, long size, boolean isAwaited, CompletableFuture<Void> done) {}
}
