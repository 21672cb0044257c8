package io.grapevine.job;

import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A job as its requester has accepted it. It does not change after the submission.
 *
 * @param id the id chosen by the requester
 * @param payload the handler's input
 * @param options the options of the client, completed with the defaults of the requester
 * @param parent the job or batch whose child this is; absent for one that a client has submitted
 * @param client the name of the client that submitted the job, or the root of its tree
 */
public record JobSpec(
    JobId id,
    WorkType type,
    Content payload,
    JobOptions options,
    @Nullable JobId parent,
    String client) {

  /**
   * @throws IllegalArgumentException if the options lack the timeout or the number of attempts
   */
  public JobSpec {
    if (options.timeout() == null || options.maxAttempts() == null) {
      throw new IllegalArgumentException("a job needs a timeout and a number of attempts");
    }
  }

  /** The time that the job may take, counted from when it first becomes due. */
  public Duration timeout() {
    return Objects.requireNonNull(options.timeout());
  }

  /** How many workers may be tried, at least 1. */
  public int maxAttempts() {
    return Objects.requireNonNull(options.maxAttempts());
  }

  /** Whether its payload is a list of children, so that no worker gets the job itself. */
  public boolean isBatch() {
    return ListTypes.isBatch(payload.mediaType());
  }

  /**
   * Whether the store has to look at the job before it may wait for a worker. The retry of a parent
   * needs none.
   */
  public boolean needsPromotion() {
    return options.isScheduled() || options.retryOf() != null || isBatch();
  }

  /** The same job or batch with another id. */
  public JobSpec withId(JobId other) {
    return new JobSpec(other, type, payload, options, parent, client);
  }

  /** The same job with another payload. */
  public JobSpec withPayload(Content bytes) {
    return new JobSpec(id, type, bytes, options, parent, client);
  }
}
