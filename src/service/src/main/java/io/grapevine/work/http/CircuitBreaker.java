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
 * Protects the jobs of an endpoint that accepts connections and then closes them without an answer.
 * A port forwarder does that while its server starts, and so does a server that crashes.
 *
 * <p>After such a loss the circuit is open, and the endpoint gets no job for a second. Then it is
 * half open, and gets one job at a time. Another loss doubles the backoff, and an answer closes the
 * circuit.
 *
 * <p>Any of the jobs that were lost may have caused the crash. So each of them runs alone when it
 * comes here again, and can then harm only itself. Thread-safe.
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
   * The lock that a job must have while it is at the endpoint. It is exclusive if the job has to
   * run alone.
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
    // Jobs that are lost together lengthen the backoff only once.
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
