package io.grapevine.files;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Measures a disk on demand, at most ten times a second. That happens on another thread, so a disk
 * that hangs holds up no caller. Safe for use by many threads.
 */
public final class DiskGauge {
  private static final long MAX_AGE_NANOS = Duration.ofMillis(100).toNanos();
  private static final Executor THREADS =
      Executors.newCachedThreadPool(Thread.ofPlatform().name("grapevine-disk").daemon().factory());

  private final Supplier<DiskRoom> probe;
  private volatile DiskRoom latest = DiskRoom.UNKNOWN;

  // These fields are guarded by this.
  private CompletableFuture<?> measurement = CompletableFuture.completedFuture(null);
  private CompletableFuture<?> doneOrLate = measurement;
  private long begunAt = System.nanoTime() - MAX_AGE_NANOS;

  /**
   * @param probe a function that measures the disk and may block. If it throws, the earlier value
   *     stays
   */
  public DiskGauge(Supplier<DiskRoom> probe) {
    this.probe = probe;
  }

  /** The latest value, without waiting. If that is old, a later call gets a new one. */
  public DiskRoom latest() {
    var _ = refresh();
    return latest;
  }

  /** A recent value, or the latest one if the disk does not answer within 100 ms. */
  public DiskRoom current() {
    refresh().join();
    return latest;
  }

  private synchronized CompletableFuture<?> refresh() {
    if (measurement.isDone() && System.nanoTime() - begunAt >= MAX_AGE_NANOS) {
      begunAt = System.nanoTime();
      measurement = CompletableFuture.runAsync(() -> latest = probe.get(), THREADS);
      doneOrLate =
          measurement
              .exceptionally(_ -> null)
              .completeOnTimeout(null, MAX_AGE_NANOS, TimeUnit.NANOSECONDS);
    }
    return doneOrLate;
  }
}
