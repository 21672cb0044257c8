package io.grapevine.network;

import io.grapevine.network.wire.OutcomeCodec;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Coalesces items under load. A single item is sent at once; items that arrive during a send, or
 * soon after one, go out together.
 */
final class Coalescer<T> {
  /** Most items of a batch. A full batch does not wait for the interval. */
  static final int MAX_BATCH = OutcomeCodec.MAX_OUTCOMES;

  static final int MAX_WAITING = 16_384;

  private static final Logger LOG = LoggerFactory.getLogger(Coalescer.class);

  private final Executor threads;
  private final IntFunction<Duration> interval;
  private final Consumer<List<T>> send;
  private final ArrayDeque<T> waiting = new ArrayDeque<>();
  private boolean running;
  private boolean isClosing;
  private long dueAt = System.nanoTime();

  /**
   * @param interval a function that maps the size of a batch to the minimum delay before the next
   *     one. A full batch ignores the delay
   */
  Coalescer(Executor threads, IntFunction<Duration> interval, Consumer<List<T>> send) {
    this.threads = threads;
    this.interval = interval;
    this.send = send;
  }

  /**
   * Adds an item; false if it will not be sent, because too many wait or the threads have ended.
   */
  synchronized boolean add(T item) {
    if (waiting.size() >= MAX_WAITING) {
      return false;
    }
    waiting.addLast(item);
    if (running) {
      if (waiting.size() == MAX_BATCH) {
        notifyAll();
      }
      return true;
    }
    try {
      threads.execute(this::run);
      running = true;
      return true;
    } catch (RejectedExecutionException closed) {
      waiting.clear();
      return false;
    }
  }

  /** Sends what waits, and all later items, without regard to the interval. */
  synchronized void hurry() {
    isClosing = true;
    notifyAll();
  }

  private void run() {
    for (List<T> batch = next(); !batch.isEmpty(); batch = next()) {
      try {
        send.accept(batch);
      } catch (RuntimeException failure) {
        LOG.warn("{} messages could not be published", batch.size(), failure);
      }
      synchronized (this) {
        dueAt = System.nanoTime() + interval.apply(batch.size()).toNanos();
      }
    }
  }

  /** The next batch; empty if no item waits, which ends the run. */
  private synchronized List<T> next() {
    while (!isClosing
        && dueAt - System.nanoTime() > 0
        && !waiting.isEmpty()
        && waiting.size() < MAX_BATCH) {
      try {
        TimeUnit.NANOSECONDS.timedWait(this, dueAt - System.nanoTime());
      } catch (InterruptedException closing) {
        Thread.currentThread().interrupt();
        break;
      }
    }
    List<T> batch = new ArrayList<>(Math.min(waiting.size(), MAX_BATCH));
    while (!waiting.isEmpty() && batch.size() < MAX_BATCH) {
      batch.add(waiting.removeFirst());
    }
    running = !batch.isEmpty();
    return batch;
  }
}
