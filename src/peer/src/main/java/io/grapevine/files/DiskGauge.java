package io.grapevine.files;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Measures disk space on demand, at most ten times a second. The measurement runs on another
 * thread, so that a hung disk does not block callers. Thread-safe.
 */
public final class DiskGauge {
  private static final long MAX_AGE_NANOS = Duration.ofMillis(100).toNanos();
  private static final Executor THREADS =
      Executors.newCachedThreadPool(Thread.ofPlatform().name("grapevine-disk").daemon().factory());

  private final Supplier<DiskSpace> probe;
  private volatile DiskSpace latest = DiskSpace.UNKNOWN;

  // These fields are guarded by this.
  private CompletableFuture<?> measurement = CompletableFuture.completedFuture(null);
  private CompletableFuture<?> doneOrLate = measurement;
  private long begunAt = System.nanoTime() - MAX_AGE_NANOS;

  /**
   * @param probe measures the disk and may block. If it throws, the previous value is retained
   */
  public DiskGauge(Supplier<DiskSpace> probe) {
    this.probe = probe;
  }

  /** Returns the last measurement without blocking, and triggers a refresh if it is stale. */
  public DiskSpace latest() {
    var _ = refresh();
    return latest;
  }

  /**
   * Returns a fresh measurement, or the previous one if the disk does not respond within 100 ms.
   */
  public DiskSpace current() {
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
