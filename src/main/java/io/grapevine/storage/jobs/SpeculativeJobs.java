package io.grapevine.storage.jobs;

import io.grapevine.job.JobId;
import io.grapevine.storage.sql.GroupWriter;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The jobs that run at a worker while their submission waits in the writer's queue, so that one
 * commit can store it together with the outcome.
 *
 * <p>Readers do not notice that delay. For example, an endpoint that has just been called for such
 * a job may ask this peer about it. That read makes the writer commit at once, and waits for the
 * commit. Safe for use by many threads.
 */
final class SpeculativeJobs {
  /**
   * How long the writes of such a job wait for its outcome before they are committed without it.
   */
  static final Duration COMMIT_DELAY = Duration.ofMillis(25);

  /** Longest wait of a reader. After it, or after a failed commit, it reads what is durable. */
  private static final Duration READER_LIMIT = Duration.ofSeconds(2);

  private final GroupWriter writer;
  private final Set<JobId> jobs = ConcurrentHashMap.newKeySet();

  SpeculativeJobs(GroupWriter writer) {
    this.writer = writer;
  }

  void add(JobId job) {
    jobs.add(job);
  }

  /** The submission is durable, or its write has failed. */
  void remove(JobId job) {
    jobs.remove(job);
  }

  boolean contains(JobId job) {
    return jobs.contains(job);
  }

  /** Waits until this job is durable, if it is speculative. */
  void flush(JobId job) {
    if (contains(job)) {
      flushAll();
    }
  }

  /** Waits until the jobs that are speculative now are durable. */
  void flushAll() {
    if (!jobs.isEmpty()) {
      // Writes complete in order, so an empty one is a barrier.
      writer
          .submit(_ -> {})
          .completeOnTimeout(null, READER_LIMIT.toNanos(), TimeUnit.NANOSECONDS)
          .exceptionally(_ -> null)
          .join();
    }
  }
}
