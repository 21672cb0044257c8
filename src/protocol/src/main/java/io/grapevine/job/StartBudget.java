package io.grapevine.job;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * What the rules of a work type's queue allow at one moment. The store decides by it whether an
 * award is stored, and a scheduler whether it is worth making one.
 *
 * @param resumedAgo the time since the latest pause ended; absent if none has
 * @param starts how many attempts may begin now, unless the queue is paused
 * @param maxStarts how many attempts may begin after a whole period without a start; {@link
 *     #UNLIMITED} without a rate limit
 * @param reward the reward for each job that succeeds
 */
public record StartBudget(
    boolean isPaused, @Nullable Duration resumedAgo, int starts, int maxStarts, long reward) {
  public static final int UNLIMITED = Integer.MAX_VALUE;

  /** For a queue without rules. */
  public static final StartBudget ALL = new StartBudget(false, null, UNLIMITED, UNLIMITED, 0);

  public boolean hasRateLimit() {
    return maxStarts != UNLIMITED;
  }

  /** Whether an award may be made. */
  public boolean allowsStart() {
    return !isPaused && starts > 0;
  }

  /** What is left after so many starts. */
  public StartBudget minus(int count) {
    return hasRateLimit()
        ? new StartBudget(isPaused, resumedAgo, Math.max(0, starts - count), maxStarts, reward)
        : this;
  }
}
