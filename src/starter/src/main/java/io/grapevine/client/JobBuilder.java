package io.grapevine.client;

import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.Concurrency;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.Labels;
import io.grapevine.job.Priority;
import io.grapevine.job.data.WellFormedText;
import io.grapevine.job.selection.Requirements;
import io.grapevine.job.selection.SelectionPolicy;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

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
public final class JobBuilder {
  private static final int KEY_LENGTH_MAX = 255;

  private final BiFunction<JobOptions, @Nullable String, JobId> submitter;
  private final JobOptions.Builder options = JobOptions.builder();
  private final Map<String, String> labels = new HashMap<>();
  private @Nullable String idempotencyKey;

  /**
   * For implementations of {@link JobClient}.
   *
   * @param submitter gets the options and the idempotency key, if there is one
   */
  public JobBuilder(BiFunction<JobOptions, @Nullable String, JobId> submitter) {
    this.submitter = submitter;
  }

  /** The job starts no earlier than this. A time in the past means now. */
  public JobBuilder runAt(Instant time) {
    options.runAt(time).delay(null);
    return this;
  }

  /** The job starts no earlier than this long after {@link #submit}. */
  public JobBuilder delay(Duration delay) {
    options.delay(delay).runAt(null);
    return this;
  }

  /** The job starts when these jobs or batches have succeeded, and is cancelled if one does not. */
  public JobBuilder after(JobId... predecessors) {
    options.after(List.of(predecessors));
    return this;
  }

  /** The job starts when these jobs or batches have ended, with whatever outcome. */
  public JobBuilder afterAny(JobId... predecessors) {
    options.afterAny(List.of(predecessors));
    return this;
  }

  /**
   * While a job of this type and key has not started, a further submission creates nothing and
   * gives that job's id. In a transaction the duplicate gets an id of its own, and is cancelled
   * after the commit.
   *
   * @param key 1 to 255 characters
   */
  public JobBuilder uniqueKey(String key) {
    options.uniqueKey(key);
    return this;
  }

  /** Jobs with this key run one at a time, in the order of their submission. */
  public JobBuilder concurrencyKey(String key) {
    return concurrencyKey(key, 1);
  }

  /** At most so many jobs with this key run at once. */
  public JobBuilder concurrencyKey(String key, int limit) {
    options.concurrency(new Concurrency(key, limit));
    return this;
  }

  /** How often the job may be started: 3 times by default, and at most 25. */
  public JobBuilder maxAttempts(int attempts) {
    options.maxAttempts(attempts);
    return this;
  }

  /** The pause before the second attempt, which doubles for each further one up to a limit. */
  public JobBuilder backoff(Duration initial, Duration max) {
    options.backoff(new BackoffPolicy(initial, max));
    return this;
  }

  /** The job is not tried again once it has started, even if its worker dies. */
  public JobBuilder atMostOnce() {
    options.delivery(Delivery.AT_MOST_ONCE);
    return this;
  }

  /** The time from when the job first becomes due to its end; by default a day plus its backoff. */
  public JobBuilder timeout(Duration timeout) {
    options.timeout(timeout);
    return this;
  }

  /** The time for one attempt; by default ten minutes, or no limit if the job has a timeout. */
  public JobBuilder attemptTimeout(Duration timeout) {
    options.attemptTimeout(timeout);
    return this;
  }

  /** Jobs with a higher priority leave the queue first. */
  public JobBuilder priority(Priority priority) {
    options.priority(priority);
    return this;
  }

  /** What the worker must have or should have. */
  public JobBuilder requirements(Requirements requirements) {
    options.requirements(requirements);
    return this;
  }

  /** Only these peers may do the job. */
  public JobBuilder workers(Set<PeerId> workers) {
    options.workers(workers);
    return this;
  }

  /** How the worker is chosen; by default it is the one that is expected to finish first. */
  public JobBuilder policy(SelectionPolicy policy) {
    options.policy(policy);
    return this;
  }

  /** Adds a label, by which the service can list jobs. A job has at most 32. */
  public JobBuilder label(String name, String value) {
    require(Labels.isValid(name, value), "A label " + Labels.RULE + ".");
    labels.put(name, value);
    require(
        labels.size() <= Labels.COUNT_MAX, "A job has at most " + Labels.COUNT_MAX + " labels.");
    return this;
  }

  /**
   * Repeating the request with the same key gives the id of the first job. Applications with the
   * same {@code spring.application.name} share their keys. Of two open transactions with one key,
   * the second fails with Spring's {@code DuplicateKeyException}.
   *
   * @param key 1 to 255 characters
   */
  public JobBuilder idempotencyKey(String key) {
    require(
        !key.isEmpty() && key.length() <= KEY_LENGTH_MAX && WellFormedText.isWellFormed(key),
        "An idempotency key has 1 to " + KEY_LENGTH_MAX + " characters.");
    idempotencyKey = key;
    return this;
  }

  /** Submits the job, as {@link JobClient#submit} describes, and returns its id. */
  public JobId submit() {
    return submitter.apply(options.labels(labels).build(), idempotencyKey);
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }
}
