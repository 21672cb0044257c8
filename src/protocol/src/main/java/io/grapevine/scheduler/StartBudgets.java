package io.grapevine.scheduler;

import io.grapevine.job.JobSpec;
import io.grapevine.job.StartBudget;
import io.grapevine.job.WorkType;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * This requester's copy of the pauses and rate limits in the store.
 *
 * <p>The store enforces them, so this is optimistic concurrency control: the copy only avoids
 * awards that would be refused. For example, two requesters both see that one more job may start in
 * this minute, and each awards one. The store takes the first award and refuses the second. No
 * award leaves before it is durable, so the second job has not begun, and simply waits again.
 */
final class StartBudgets {
  /**
   * During a pause, timeouts begin this far ahead, so that a very short one causes no busy loop.
   */
  private static final Duration PAUSE_LEAD = Duration.ofSeconds(1);

  private Map<WorkType, StartBudget> byType = new LinkedHashMap<>();
  private Instant seenAt = Instant.EPOCH;

  void seen(Map<WorkType, StartBudget> all, Instant now) {
    byType = new LinkedHashMap<>(all);
    seenAt = now;
  }

  StartBudget of(JobSpec job) {
    return byType.getOrDefault(job.type(), StartBudget.ALL);
  }

  boolean hasRateLimit(WorkType type) {
    return byType.getOrDefault(type, StartBudget.ALL).hasRateLimit();
  }

  /** Counts starts. A negative number takes back some that have not happened. */
  void started(JobSpec job, int count) {
    if (of(job).hasRateLimit()) {
      byType.put(job.type(), of(job).minus(count));
    }
  }

  /**
   * The copy was out of date, so nothing more of this type starts until the next look at the store.
   */
  void refused(JobSpec job) {
    StartBudget old = of(job);
    byType.put(
        job.type(),
        new StartBudget(old.isPaused(), old.resumedAgo(), 0, old.maxStarts(), old.reward()));
  }

  /** When the timeout of a waiting job begins anew; empty if its queue has never been paused. */
  Optional<Instant> timeoutStart(JobSpec job, Instant now) {
    StartBudget startBudget = of(job);
    return startBudget.isPaused()
        ? Optional.of(now.plus(PAUSE_LEAD))
        : Optional.ofNullable(startBudget.resumedAgo()).map(seenAt::minus);
  }
}
