package io.grapevine.client;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;

/**
 * A job or batch with its options, which {@link #submit} hands to the peer. For one thread.
 *
 * {@snippet :
 * jobs.job("reminder", visit)
 *     .delay(Duration.ofHours(2))
 *     .backoff(Duration.ofSeconds(30), Duration.ofHours(6))
 *     .concurrencyKey("owner-" + visit.ownerId())
 *     .submit();
 * }
 *
 * <p>A malformed value causes an {@link IllegalArgumentException}, at the latest in {@link
 * #submit}.
 */
public interface JobBuilder {
  /** While jobs of all priorities wait, these get six, three and one of ten starts. */
  enum Priority {
    HIGH,
    NORMAL,
    LOW
  }

  /** How a worker is chosen. */
  enum Policy {
    /** The one that is expected to finish first. */
    SOONEST,
    /** The one that has done the least work lately. */
    FAIR
  }

  /** How a worker's attribute is compared with a value. */
  enum Comparison {
    EQUALS,
    DIFFERS,
    /** It is among the values, which are separated by commas. */
    ONE_OF,
    /** It is a list with commas that has the value. */
    CONTAINS,
    AT_LEAST,
    AT_MOST,
    /** The job reserves so much of it while it runs. */
    USES
  }

  /** The job starts no earlier than this. A time in the past means now. */
  JobBuilder runAt(Instant time);

  /** The job starts no earlier than this long after {@link #submit}. */
  JobBuilder delay(Duration delay);

  /** The job starts when these jobs or batches have succeeded, and is cancelled if one does not. */
  JobBuilder after(JobId... predecessors);

  /** The job starts when these jobs or batches have ended, with whatever outcome. */
  JobBuilder afterAny(JobId... predecessors);

  /**
   * While a job of this type and key has not started, a further submission creates nothing and
   * gives that job's id. In a transaction the duplicate gets an id of its own, and is cancelled
   * after the commit. A job with predecessors cannot have a unique key.
   *
   * @param key a key of 1 to 255 characters
   */
  JobBuilder uniqueKey(String key);

  /** Jobs with this key run one at a time, in the order of their submission. */
  JobBuilder concurrencyKey(String key);

  /** At most so many jobs with this key run at once. */
  JobBuilder concurrencyKey(String key, int limit);

  /**
   * How often the job may be started: at most 25 times, and by default as {@link
   * JobHandler#maxAttempts} says.
   */
  JobBuilder maxAttempts(int attempts);

  /** The pause before the second attempt, which doubles for each further one up to a limit. */
  JobBuilder backoff(Duration initial, Duration max);

  /** The job is not tried again once it has started, even if its worker dies. */
  JobBuilder atMostOnce();

  /** The time from when the job first becomes due to its end; by default a year. */
  JobBuilder timeout(Duration timeout);

  /** The time for one attempt; by default ten minutes, or no limit if the job has a timeout. */
  JobBuilder attemptTimeout(Duration timeout);

  /** Jobs with a higher priority leave the queue first. */
  JobBuilder priority(Priority priority);

  /**
   * Only a worker whose attribute meets this condition may do the job. A job has at most 16
   * conditions.
   */
  JobBuilder require(String attribute, Comparison is, String value);

  /** A worker whose attribute meets this condition is preferred. */
  JobBuilder prefer(String attribute, Comparison is, String value);

  /** Only the peers with these ids may do the job. */
  JobBuilder workers(String... peerIds);

  /** The peer with this id gets the job if it has a free slot. */
  JobBuilder preferredWorker(String peerId);

  /** These clients of the REST API may read and cancel the job. */
  JobBuilder readers(String... clients);

  /** How the worker is chosen; by default it is the one that is expected to finish first. */
  JobBuilder policy(Policy policy);

  /** Adds a label, by which the service can list jobs. A job has at most 32. */
  JobBuilder label(String name, String value);

  /**
   * Repeating the request with the same key gives the id of the first job. Applications with the
   * same {@code spring.application.name} share their keys. Of two open transactions with one key,
   * only one gets a job that runs.
   *
   * @param key a key of 1 to 255 characters
   */
  JobBuilder idempotencyKey(String key);

  /** Submits the job, as {@link JobClient#submit} describes, and returns its id. */
  JobId submit();

  /**
   * Stores a schedule that submits this job at each tick, in place of one with the same name. That
   * is not part of the caller's transaction.
   *
   * @param name a name of 1 to 63 letters, digits and {@code . _ -}
   * @param cron a cron expression, as in {@link JobHandler#cron}
   * @throws JobRejectedException if the job has an option that decides when it runs
   */
  void schedule(String name, String cron, ZoneId zone);
}
