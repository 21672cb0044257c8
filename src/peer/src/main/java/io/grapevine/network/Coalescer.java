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
 * Batches items under load. A single item is sent immediately; items that arrive during or shortly
 * after a send are sent together.
 */
final class Coalescer<T> {
  /** Maximum number of items per batch. A full batch is sent without waiting for the interval. */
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
   * Queues an item. Returns false if it is dropped because the queue is full or the executor has
   * been shut down.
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

  /** Disables the delay between batches, so that queued and later items are sent immediately. */
  synchronized void disableDelay() {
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

  /**
   * Waits for the next batch to be due. Returns an empty list if no items are queued, which ends
   * the send loop.
   */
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
