package io.grapevine.job;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.limits.Backoff;
import io.grapevine.limits.Comparables;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A client's policy for the delays between a job's attempts: exponential backoff with jitter. For
 * example, with 30 seconds and 6 hours the delays are about 30 s, 1 min, 2 min, and so on, until
 * they reach 6 hours.
 *
 * @param initial the delay after the first attempt
 * @param max the longest delay
 */
public record BackoffPolicy(Duration initial, Duration max) {
  /** The maximum delay if the client does not specify one. */
  public static final Duration MAX_DEFAULT = Duration.ofHours(6);

  /** Maximum jitter that is added to a delay, in thousandths of that delay. */
  private static final int MAX_JITTER = 100;

  /**
   * @throws IllegalArgumentException unless {@code 0 < initial <= max}
   */
  public BackoffPolicy {
    if (!initial.isPositive() || initial.compareTo(max) > 0) {
      throw new IllegalArgumentException("initial must be positive and must not exceed max");
    }
  }

  /**
   * Returns the delay after an attempt. Jitter prevents jobs that failed together from being
   * retried together. The jitter is derived from the job id, so a restarted requester computes the
   * same delay.
   *
   * @param attempts the number of attempts so far, at least 1
   */
  public Duration after(int attempts, JobId job) {
    int jitter = Math.floorMod(31L * job.hashCode() + 37L * attempts, MAX_JITTER + 1);
    Duration delay = new Backoff(initial, max).after(attempts - 1);
    return Comparables.min(delay.plus(delay.dividedBy(1_000).multipliedBy(jitter)), max);
  }

  /** Returns a policy whose delays do not exceed the limit. */
  public BackoffPolicy atMost(Duration limit) {
    return new BackoffPolicy(Comparables.min(initial, limit), Comparables.min(max, limit));
  }

  /**
   * Creates a policy. If {@code max} is null, it defaults to {@link #MAX_DEFAULT} or {@code
   * initial}, whichever is longer.
   */
  public static BackoffPolicy of(Duration initial, @Nullable Duration max) {
    return new BackoffPolicy(
        initial, requireNonNullElse(max, Comparables.max(initial, MAX_DEFAULT)));
  }
}
