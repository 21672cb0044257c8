package io.grapevine.coordination.queue;

import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.WorkType;
import io.grapevine.ledger.Payee;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Lets operators inspect and control the queue of each work type. Queue settings are persisted in
 * the store, so they apply to all of its requesters and survive restarts. Thread-safe. Each method
 * blocks on the store, and throws a {@code StoreAccessException} if it is unavailable.
 */
public interface Queues {
  /**
   * A rate limit that allows at most {@code jobs} starts in any period of length {@code per}. Each
   * attempt counts as a start.
   *
   * @param jobs the number of starts per period, 1 to {@value #MAX_JOBS}
   * @param per the length of the period, from {@link #MIN_PER} to {@link #MAX_PER}
   */
  record Rate(int jobs, Duration per) {
    public static final int MAX_JOBS = 1_000_000_000;
    public static final Duration MIN_PER = Duration.ofMillis(100);
    public static final Duration MAX_PER = Duration.ofDays(366);

    /**
     * @throws IllegalArgumentException if a value is out of its range
     */
    public Rate {
      if (jobs < 1 || jobs > MAX_JOBS || per.compareTo(MIN_PER) < 0 || per.compareTo(MAX_PER) > 0) {
        throw new IllegalArgumentException(
            "A rate limit needs 1 to 1000000000 jobs, and a period from 100 ms to 366 days.");
      }
    }
  }

  /** Default options for jobs of a type that do not set their own. Each may be null. */
  record Defaults(
      @Nullable Duration attemptTimeout,
      @Nullable Integer maxAttempts,
      @Nullable BackoffPolicy backoff) {
    public static final Defaults NONE = new Defaults(null, null, null);
  }

  /**
   * The job counts and settings of one queue. A batch counts as one job.
   *
   * @param waiting the jobs that are due and have no worker
   * @param longestWait the longest wait among the waiting jobs, or null if there are none
   * @param dead the jobs that have failed, expired or were refused, and have not been retried
   */
  record State(
      long waiting,
      @Nullable Duration longestWait,
      long scheduled,
      long running,
      long dead,
      boolean isPaused,
      @Nullable Rate rateLimit,
      long reward,
      Defaults defaults) {
    public static final State EMPTY = new State(0, null, 0, 0, 0, false, null, 0, Defaults.NONE);
  }

  /**
   * The queues that are not {@linkplain State#EMPTY empty}. In a large store, the counts may be
   * some seconds old.
   */
  Map<WorkType, State> all();

  /**
   * The number of retained jobs of one type that finished in the period with the given index,
   * counted separately for successful and dead jobs.
   */
  record Ends(WorkType type, long period, boolean areSuccesses, long jobs) {}

  /**
   * Counts the jobs that have finished since {@code start}, grouped into periods of the given
   * length. This scans an index of all finished jobs.
   */
  List<Ends> endsSince(Instant start, Duration period);

  /**
   * Pauses or resumes a queue. A paused queue accepts jobs but starts none, and running jobs
   * continue. Waiting jobs do not expire, and their timeouts restart when the queue is resumed.
   */
  void setPaused(WorkType type, boolean isPaused);

  /** Sets a rate limit, or removes it if it is null. */
  void setRateLimit(WorkType type, @Nullable Rate limit);

  /**
   * Sets what a worker earns for each job of this type that succeeds from now on.
   *
   * @param reward the reward per job, 0 to 1 000 000
   */
  void setReward(WorkType type, long reward);

  /**
   * Sets the defaults for jobs submitted from now on. Other requesters apply the change within a
   * second.
   */
  void setDefaults(WorkType type, Defaults defaults);

  /**
   * One payee's earnings from this store's jobs that finished in a given month.
   *
   * @param month the month in UTC, such as {@code 2030-01}
   * @param jobs the number of rewarded jobs, or null if part of the reward predates job counting
   */
  record Earnings(String month, Payee payee, long reward, @Nullable Long jobs) {}

  /**
   * Lists the earnings, sorted by month and payee.
   *
   * @param month the only month to list, or null for all
   */
  List<Earnings> rewards(@Nullable String month);
}
