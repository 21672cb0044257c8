package io.grapevine.client;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;

/**
 * A builder for a job or batch and its options, which {@link #submit} sends to the peer. Not
 * thread-safe.
 *
 * {@snippet :
 * jobs.job("reminder", visit)
 *     .delay(Duration.ofHours(2))
 *     .backoff(Duration.ofSeconds(30), Duration.ofHours(6))
 *     .concurrencyKey("owner-" + visit.ownerId())
 *     .submit();
 * }
 *
 * <p>Repeated calls add to a job's predecessors, requirements, workers and labels. For all other
 * options, the last call counts.
 *
 * <p>A malformed value causes an {@link IllegalArgumentException}, at the latest in {@link
 * #submit}.
 */
public interface JobBuilder {
  /**
   * A job's priority. When jobs of all three priorities are waiting, they start in the ratio 6:3:1.
   */
  enum Priority {
    HIGH,
    NORMAL,
    LOW
  }

  /** How a worker's attribute is compared with a value. */
  enum Comparison {
    EQUALS,
    DIFFERS,
    /** The attribute is one of the given comma-separated values. */
    ONE_OF,
    /** The attribute is a comma-separated list that contains the value. */
    CONTAINS,
    AT_LEAST,
    AT_MOST,
    /** The job reserves the given amount of the attribute while it runs. */
    USES
  }

  /** Sets the earliest start time. A time in the past means now. */
  JobBuilder runAt(Instant time);

  /** Sets the minimum delay between {@link #submit} and the job's start. */
  JobBuilder delay(Duration delay);

  /**
   * Starts the job after these jobs or batches have succeeded, and cancels it if any of them does
   * not.
   */
  JobBuilder after(JobId... predecessors);

  /** Starts the job after these jobs or batches have finished, regardless of their outcome. */
  JobBuilder afterAny(JobId... predecessors);

  /**
   * Deduplicates waiting jobs. If a job with the same type and key has not started yet, a
   * submission creates nothing and returns that job's id. Inside a transaction, the duplicate gets
   * its own id and is cancelled after the commit. A job with predecessors cannot have a unique key.
   *
   * @param key a key of 1 to 255 characters
   */
  JobBuilder uniqueKey(String key);

  /** Runs jobs with this key one at a time, in submission order. */
  JobBuilder concurrencyKey(String key);

  /** Runs at most {@code limit} jobs with this key concurrently. */
  JobBuilder concurrencyKey(String key, int limit);

  /**
   * Sets the maximum number of attempts, up to 25. The default is {@link JobHandler#maxAttempts}.
   */
  JobBuilder maxAttempts(int attempts);

  /**
   * Sets the delay between attempts, which starts at {@code initial} and doubles up to {@code max}.
   */
  JobBuilder backoff(Duration initial, Duration max);

  /** Prevents any retry once the job has started, even if its worker dies. */
  JobBuilder atMostOnce();

  /**
   * Sets the time limit for the entire job, measured from when it first becomes due. The default is
   * one year.
   */
  JobBuilder timeout(Duration timeout);

  /**
   * Sets the time limit for each attempt. The default is ten minutes, or no limit if the job has a
   * timeout.
   */
  JobBuilder attemptTimeout(Duration timeout);

  /** Sets the priority. Jobs with a higher priority leave the queue first. */
  JobBuilder priority(Priority priority);

  /**
   * Restricts the job to workers whose attribute meets this condition. A job can have at most 16
   * conditions.
   */
  JobBuilder require(String attribute, Comparison is, String value);

  /** Prefers workers whose attribute meets this condition. */
  JobBuilder prefer(String attribute, Comparison is, String value);

  /** Restricts the job to the peers with these ids. */
  JobBuilder workers(String... peerIds);

  /** Adds a label by which jobs can be filtered. A job can have at most 32 labels. */
  JobBuilder label(String name, String value);

  /**
   * Makes the submission idempotent: repeating it with the same key returns the first job's id.
   * Applications with the same {@code spring.application.name} share their keys. If two concurrent
   * transactions use the same key, only one of their jobs runs.
   *
   * @param key a key of 1 to 255 characters
   */
  JobBuilder idempotencyKey(String key);

  /** Submits the job, as {@link JobClient#submit} describes, and returns its id. */
  JobId submit();

  /**
   * Creates or replaces a schedule that submits this job at each tick. In a transaction, the
   * schedule is validated now and stored after the commit.
   *
   * @param name 1 to 63 ASCII letters, digits and {@code . _ -}, starting with a letter or digit
   * @param cron a cron expression, as in {@link JobHandler#cron}
   * @throws JobRejectedException if the job has an option that controls when it runs
   */
  void schedule(String name, String cron, ZoneId zone);

  /**
   * Like {@link #schedule(String, String, ZoneId)}, with an interval in place of a cron expression.
   * The first tick is one interval from now. Repeating the call with the same interval does not
   * move the ticks.
   *
   * @param every the time between two ticks, from one second to ten years
   */
  void schedule(String name, Duration every);
}
