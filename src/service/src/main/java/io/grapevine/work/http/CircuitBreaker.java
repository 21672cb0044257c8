package io.grapevine.work.http;

import io.grapevine.job.JobId;
import io.grapevine.limits.Backoff;
import io.grapevine.limits.BoundedMap;
import java.time.Duration;
import java.util.Collections;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Circuit breaker for an endpoint that accepts connections and then closes them without a response.
 * This happens when a server crashes, or while a server behind a port forwarder is starting.
 *
 * <p>After such a failure the circuit is open, and the endpoint gets no jobs for one second. The
 * circuit is then half open, and the endpoint gets one job at a time. Another failure doubles the
 * backoff, and a response closes the circuit.
 *
 * <p>Any of the affected jobs may have caused the crash. So when one of them is retried on this
 * worker, it runs alone, and a second crash cannot affect other jobs. Thread-safe.
 */
final class CircuitBreaker {
  private static final Backoff FIRST_BACKOFF =
      new Backoff(Duration.ofSeconds(1), Duration.ofSeconds(30));
  private static final int MAX_SUSPECTS = 10_000;

  private final LongSupplier nanoTime;
  private final ReadWriteLock locks = new ReentrantReadWriteLock(true);
  private final Set<JobId> suspects = Collections.newSetFromMap(new BoundedMap<>(MAX_SUSPECTS));

  /** The latest backoff; null while the circuit is closed. */
  private @Nullable Backoff backoff;

  private long lostAt;

  CircuitBreaker(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /**
   * Returns the lock that a job must hold while the endpoint processes it. The lock is exclusive if
   * the job has to run alone.
   */
  synchronized Lock lockFor(JobId job) {
    return !isClosed() || suspects.contains(job) ? locks.writeLock() : locks.readLock();
  }

  synchronized boolean isClosed() {
    return backoff == null;
  }

  synchronized boolean isOpen() {
    return backoff != null && nanoTime.getAsLong() - lostAt < backoff.delay().toNanos();
  }

  synchronized void lost(JobId job) {
    suspects.add(job);
    // Jobs that fail together increase the backoff only once.
    if (!isOpen()) {
      backoff = backoff == null ? FIRST_BACKOFF : backoff.next();
      lostAt = nanoTime.getAsLong();
    }
  }

  synchronized void answered(JobId job) {
    suspects.remove(job);
    backoff = null;
  }
}
