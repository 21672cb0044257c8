package io.grapevine.job;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of how many jobs of a work type may start, given its queue's pause state and rate
 * limit. The store uses it to accept or reject an award, and the scheduler to avoid awards that
 * would be rejected.
 *
 * @param resumedAgo the time since the queue was last resumed; null if it has never been resumed
 * @param starts how many attempts may begin now, unless the queue is paused
 * @param maxStarts the value of {@code starts} after the queue has been idle for a full rate limit
 *     period; {@link #UNLIMITED} if there is no rate limit
 * @param reward the reward for each job that succeeds
 */
public record StartBudget(
    boolean isPaused, @Nullable Duration resumedAgo, int starts, int maxStarts, long reward) {
  public static final int UNLIMITED = Integer.MAX_VALUE;

  /** The budget of a queue without rules, which allows every start. */
  public static final StartBudget ALL = new StartBudget(false, null, UNLIMITED, UNLIMITED, 0);

  public boolean hasRateLimit() {
    return maxStarts != UNLIMITED;
  }

  /** Whether an award may be made. */
  public boolean allowsStart() {
    return !isPaused && starts > 0;
  }

  /** Returns the budget that remains after {@code count} starts. */
  public StartBudget minus(int count) {
    return hasRateLimit()
        ? new StartBudget(isPaused, resumedAgo, Math.max(0, starts - count), maxStarts, reward)
        : this;
  }
}
