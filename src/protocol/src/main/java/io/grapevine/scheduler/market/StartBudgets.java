package io.grapevine.scheduler.market;

import io.grapevine.job.JobSpec;
import io.grapevine.job.StartBudget;
import io.grapevine.job.WorkType;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * This requester's cached copy of the queue pauses and rate limits in the store.
 *
 * <p>The store enforces them, so this is optimistic concurrency control: the copy only avoids
 * awards that would be refused. For example, two requesters both see that one more job may start in
 * this minute, and each awards one. The store accepts the first award and rejects the second. No
 * award is sent before it is durable, so the second job has not started, and simply waits again.
 */
public final class StartBudgets {
  /**
   * While a queue is paused, job timeouts start this far in the future, so that a very short
   * timeout does not cause a busy loop.
   */
  private static final Duration PAUSE_LEAD = Duration.ofSeconds(1);

  private Map<WorkType, StartBudget> byType = new LinkedHashMap<>();
  private Instant seenAt = Instant.EPOCH;

  public void seen(Map<WorkType, StartBudget> all, Instant now) {
    byType = new LinkedHashMap<>(all);
    seenAt = now;
  }

  public StartBudget of(JobSpec job) {
    return byType.getOrDefault(job.type(), StartBudget.ALL);
  }

  public boolean hasRateLimit(WorkType type) {
    return byType.getOrDefault(type, StartBudget.ALL).hasRateLimit();
  }

  /** Deducts starts from the budget. A negative count refunds starts that did not happen. */
  public void started(JobSpec job, int count) {
    if (of(job).hasRateLimit()) {
      byType.put(job.type(), of(job).minus(count));
    }
  }

  /**
   * Empties the type's budget after the store rejected an award. The cached copy was stale, so no
   * job of this type starts until it is refreshed.
   */
  public void refused(JobSpec job) {
    StartBudget old = of(job);
    byType.put(
        job.type(),
        new StartBudget(old.isPaused(), old.resumedAgo(), 0, old.maxStarts(), old.reward()));
  }

  /**
   * Returns when a waiting job's timeout restarts after a pause; empty if its queue has never been
   * paused.
   */
  public Optional<Instant> timeoutStart(JobSpec job, Instant now) {
    StartBudget startBudget = of(job);
    return startBudget.isPaused()
        ? Optional.of(now.plus(PAUSE_LEAD))
        : Optional.ofNullable(startBudget.resumedAgo()).map(seenAt::minus);
  }
}
