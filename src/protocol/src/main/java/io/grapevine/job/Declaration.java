package io.grapevine.job;

import static io.grapevine.limits.Comparables.min;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The options that a worker's handler declares in its code. The worker sends them with each bid,
 * and the requester stores them with the award. They govern that attempt and what follows it, until
 * another attempt starts.
 *
 * <p>A declaration replaces only general defaults, so it yields to the job's own options, to the
 * queue's defaults and to a handler of the requester itself. Two options protect against repeated
 * side effects, and yield only to the job's own: fewer attempts, and at-most-once delivery. For
 * example, a queue has the defaults of five attempts of ten minutes, and a task declares one
 * attempt of an hour. A job without options then gets one attempt of ten minutes.
 *
 * @param maxAttempts the maximum number of attempts; null if it is not declared, as for the next
 *     two
 */
public record Declaration(
    @Nullable Integer maxAttempts,
    @Nullable BackoffPolicy backoff,
    @Nullable Duration attemptTimeout,
    boolean atMostOnce) {

  private static final Declaration EMPTY = new Declaration(null, null, null, false);

  /** A change that a job allows a declaration to make: see {@link JobOptions#declarable}. */
  public enum Change {
    /** The number of attempts is the default of a queue or handler, and may only be lowered. */
    FEWER_ATTEMPTS,
    MAX_ATTEMPTS,
    BACKOFF,
    ATTEMPT_TIMEOUT
  }

  /**
   * @throws IllegalArgumentException if the number of attempts or the timeout is not positive
   */
  public Declaration {
    if ((maxAttempts != null && maxAttempts < 1)
        || (attemptTimeout != null && !attemptTimeout.isPositive())) {
      throw new IllegalArgumentException("maxAttempts and attemptTimeout must be positive");
    }
  }

  /** Returns the declarable ones among these options, or null if none of them is set. */
  public static @Nullable Declaration of(JobOptions options) {
    Declaration declared =
        new Declaration(
            options.maxAttempts(),
            options.backoff(),
            options.attemptTimeout(),
            options.delivery() == Delivery.AT_MOST_ONCE);
    return declared.equals(EMPTY) ? null : declared;
  }

  /**
   * Caps the declaration at a requester's limits. The backoff has a lower limit than a client's,
   * because it also keeps the job from other workers.
   */
  public Declaration within(int attemptLimit) {
    return new Declaration(
        maxAttempts == null ? null : Math.min(maxAttempts, attemptLimit),
        backoff == null ? null : backoff.atMost(BackoffPolicy.MAX_DEFAULT),
        attemptTimeout == null ? null : min(attemptTimeout, JobOptions.MAX_TIMEOUT),
        atMostOnce);
  }

  /** Returns the options of an accepted job under this declaration. */
  JobOptions applyTo(JobOptions job) {
    Set<Change> allowed = requireNonNullElse(job.declarable(), Set.of());
    JobOptionsBuilder options = job.toBuilder();
    if (maxAttempts != null
        && (allowed.contains(Change.MAX_ATTEMPTS)
            || (allowed.contains(Change.FEWER_ATTEMPTS)
                && maxAttempts < requireNonNull(job.maxAttempts())))) {
      options.maxAttempts(maxAttempts);
    }
    if (backoff != null && allowed.contains(Change.BACKOFF)) {
      options.backoff(backoff);
    }
    if (attemptTimeout != null && allowed.contains(Change.ATTEMPT_TIMEOUT)) {
      options.attemptTimeout(attemptTimeout);
    }
    if (atMostOnce && job.ownDelivery() == null) {
      options.delivery(Delivery.AT_MOST_ONCE);
    }
    return options.build();
  }
}
