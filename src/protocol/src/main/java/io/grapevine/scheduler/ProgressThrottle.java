package io.grapevine.scheduler;

import io.grapevine.job.Progress;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Limits how often the progress of an attempt is recorded in the job's history. The first reports
 * are recorded soon, for a client that watches; the more records there are, the longer the
 * intervals. A report that comes too early waits for the next heartbeat, so the latest one is never
 * lost.
 */
final class ProgressThrottle {
  /** The minimum time between two records. A Grapevine worker reports at most half as often. */
  static final Duration INTERVAL = Duration.ofMillis(250);

  /**
   * The interval quadruples after every this many records. An hour of two reports per second thus
   * leaves about 860 records.
   */
  static final int STEP = 240;

  private static final int MAX_STEPS = 8;

  private int recorded;
  private Instant due = Instant.MIN;
  private @Nullable Progress latest;
  private @Nullable Progress pending;

  /** Adds the report of a heartbeat, if it has a new one. Returns what is to be recorded now. */
  Optional<Progress> heard(@Nullable Progress report, Instant now) {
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
