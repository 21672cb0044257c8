package io.grapevine.job;

import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The specification of a job as accepted by its requester. It does not change after submission.
 *
 * @param id the id chosen by the requester
 * @param payload the handler's input
 * @param options the client's options, merged with the requester's defaults
 * @param parent the parent job or batch; null for a job that a client submitted directly
 * @param client the name of the client that submitted the job, or that submitted the root of its
 *     tree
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
      throw new IllegalArgumentException("timeout and maxAttempts must be set");
    }
  }

  /** The time that the job may take, counted from when it first becomes due. */
  public Duration timeout() {
    return Objects.requireNonNull(options.timeout());
  }

  /** The maximum number of attempts, at least 1. */
  public int maxAttempts() {
    return Objects.requireNonNull(options.maxAttempts());
  }

  /** Whether the payload is a list of child jobs, in which case no worker runs the job itself. */
  public boolean isBatch() {
    return ListTypes.isBatch(payload.mediaType());
  }

  /**
   * Whether the store must process the job before it is queued for a worker. This applies to
   * scheduled jobs, batches and retries. Retries are included because the retried job may be a
   * parent, which needs no worker.
   */
  public boolean needsPromotion() {
    return options.isScheduled() || options.retryOf() != null || isBatch();
  }

  /** Returns the job as it runs on a worker that has made this declaration, if any. */
  public JobSpec under(@Nullable Declaration declared) {
    return declared == null
        ? this
        : new JobSpec(id, type, payload, declared.applyTo(options), parent, client);
  }

  /** Returns a copy with the given id. */
  public JobSpec withId(JobId other) {
    return new JobSpec(other, type, payload, options, parent, client);
  }

  /** Returns a copy with the given payload. */
  public JobSpec withPayload(Content bytes) {
    return new JobSpec(id, type, bytes, options, parent, client);
  }
}
