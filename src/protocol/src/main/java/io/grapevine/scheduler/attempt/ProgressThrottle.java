package io.grapevine.scheduler.attempt;

import io.grapevine.job.Progress;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Limits how often the progress of an attempt is recorded in the job's history. The first reports
 * are recorded promptly for clients that are watching, and the interval grows with the number of
 * records. A report that arrives too early waits for the next heartbeat, so the latest one is never
 * lost.
 */
public final class ProgressThrottle {
  /** The minimum time between two records. A Grapevine worker reports at most half as often. */
  static final Duration INTERVAL = Duration.ofMillis(250);

  /**
   * The interval quadruples each time this number of records has been written. Two reports per
   * second for an hour thus produce about 860 records.
   */
  static final int STEP = 240;

  private static final int MAX_STEPS = 8;

  private int recorded;
  private Instant due = Instant.MIN;
  private @Nullable Progress latest;
  private @Nullable Progress pending;

  /**
   * Processes a heartbeat's progress report, if any, and returns the progress that should be
   * recorded now.
   */
  public Optional<Progress> heard(@Nullable Progress report, Instant now) {
    if (report != null && !report.equals(latest)) {
      latest = report;
      pending = report;
    }
    Optional<Progress> next = Optional.ofNullable(pending).filter(_ -> !now.isBefore(due));
    if (next.isPresent()) {
      pending = null;
      due = now.plus(INTERVAL.multipliedBy(1L << (2 * Math.min(recorded++ / STEP, MAX_STEPS))));
    }
    return next;
  }
}
