package io.grapevine.job;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The request of a client for a job. It does not change after the submission.
 *
 * @param id chosen by the requester
 * @param type which handler is needed
 * @param payload the handler's input
 * @param timeout for the whole job, from submission to outcome
 * @param labels the client's own names and values, for lists
 * @param maxAttempts how many workers may be tried, at least 1
 * @param delivery whether a started attempt may be followed by another
 * @param preferences the client's preferences for the worker
 * @param batch the batch whose share this job is, or its own id if it is the batch as a whole;
 *     absent for a single job
 * @param client name of the client that submitted the job; absent for a share. It is not sent to
 *     other peers.
 */
public record JobSpec(
    JobId id,
    WorkType type,
    Content payload,
    Duration timeout,
    SortedMap<String, String> labels,
    int maxAttempts,
    Delivery delivery,
    Preferences preferences,
    @Nullable JobId batch,
    @Nullable String client) {

  /**
   * @throws IllegalArgumentException if the timeout is not positive or no attempt is allowed
   */
  public JobSpec {
    if (!timeout.isPositive()) {
      throw new IllegalArgumentException("the timeout of a job is positive");
    }
    if (maxAttempts < 1) {
      throw new IllegalArgumentException("a job needs at least one attempt");
    }
    labels = Collections.unmodifiableSortedMap(new TreeMap<>(labels));
  }

  /** A job without a client. */
  public JobSpec(
      JobId id,
      WorkType type,
      Content payload,
      Duration timeout,
      SortedMap<String, String> labels,
      int maxAttempts,
      Delivery delivery,
      Preferences preferences,
      @Nullable JobId batch) {
    this(id, type, payload, timeout, labels, maxAttempts, delivery, preferences, batch, null);
  }

  /** A single job without preferences. */
  public JobSpec(
      JobId id,
      WorkType type,
      Content payload,
      Duration timeout,
      SortedMap<String, String> labels,
      int maxAttempts,
      Delivery delivery) {
    this(id, type, payload, timeout, labels, maxAttempts, delivery, Preferences.NONE, null);
  }

  /** Whether this is a batch as a whole. Workers get its shares only. */
  public boolean isBatch() {
    return id.equals(batch);
  }

  /** Whether this is one of the shares of that batch. */
  public boolean isShareOf(JobId other) {
    return other.equals(batch) && !isBatch();
  }

  /** The same job with further hard requirements. */
  public JobSpec requiring(List<Requirement> more) {
    if (more.isEmpty()) {
      return this;
    }
    Requirements own = preferences.requirements();
    Preferences changed =
        new Preferences(
            new Requirements(
                Stream.concat(own.hard().stream(), more.stream()).toList(), own.soft()),
            preferences.policy(),
            preferences.priority(),
            preferences.attemptTimeout(),
            preferences.hedged(),
            preferences.workers());
    return new JobSpec(
        id, type, payload, timeout, labels, maxAttempts, delivery, changed, batch, client);
  }

  /** The same job with another payload. */
  public JobSpec withPayload(Content bytes) {
    return new JobSpec(
        id, type, bytes, timeout, labels, maxAttempts, delivery, preferences, batch, client);
  }
}
