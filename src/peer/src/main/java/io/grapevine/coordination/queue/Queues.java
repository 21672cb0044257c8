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
 * Port: the queue of each work type, as operators see and steer it. The rules are in the store, so
 * they hold for all its requesters and survive restarts. Safe for use by many threads. Each method
 * waits for the store, and throws a {@code StoreAccessException} if that does not work.
 */
public interface Queues {
  /**
   * Allows at most so many starts in any period of this length. Each attempt counts.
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

  /** The options for the jobs of a type that have none of their own. Each may be absent. */
  record Defaults(
      @Nullable Duration attemptTimeout,
      @Nullable Integer maxAttempts,
      @Nullable BackoffPolicy backoff) {
    public static final Defaults NONE = new Defaults(null, null, null);
  }

  /**
   * The jobs and the rules of one type. A batch counts as one job.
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
   * The number of kept jobs of one type that have succeeded, or have died, in the period with this
   * index.
   */
  record Ends(WorkType type, long period, boolean areSuccesses, long jobs) {}

  /**
   * Counts the jobs that have ended since a time, in periods of this length. It reads an index of
   * all finished jobs.
   */
  List<Ends> endsSince(Instant start, Duration period);

  /**
   * Begins or ends a pause. A paused queue accepts jobs and starts none, and its running jobs go
   * on. Its waiting jobs do not expire, and their timeouts count anew from the end of the pause.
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
   * Sets the defaults for the jobs that are submitted from now on, at other requesters within a
   * second.
   */
  void setDefaults(WorkType type, Defaults defaults);

  /**
   * What one payee has earned with the jobs of this store that ended in one month.
   *
   * @param month the month in UTC, such as {@code 2030-01}; empty for the time before months were
   *     kept
   * @param jobs the number of rewarded jobs; null if a part of the sum is from before they were
   *     counted
   */
  record Earnings(String month, Payee payee, long reward, @Nullable Long jobs) {}

  /**
   * Lists the earnings in the order of their months and payees.
   *
   * @param month the only month to list, or null for all
   */
  List<Earnings> rewards(@Nullable String month);
}
