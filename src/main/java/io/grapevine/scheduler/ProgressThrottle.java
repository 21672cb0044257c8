package io.grapevine.scheduler;

import io.grapevine.job.Progress;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Limits how often the progress of an attempt is recorded in the job's history. The first reports
 * are recorded soon, for a client that watches; the more records there are, the longer the pauses.
 * A report that comes too early waits for the next heartbeat, so the latest one is never lost.
 *
 * @param recorded number of records so far
 * @param due earliest time of the next record
 * @param pending the latest report that is not recorded
 */
record ProgressThrottle(int recorded, Instant due, @Nullable Progress pending) {
  /** Shortest time between two records; a worker of ours reports half as often. */
  static final Duration PAUSE = Duration.ofMillis(250);

  /**
   * The pause is four times as long after each step: 860 records in 1 h of two reports a second.
   */
  static final int STEP = 240;

  private static final int STEPS_MAX = 8;

  static ProgressThrottle from(Instant now) {
    return new ProgressThrottle(0, now, null);
  }

  /** Adds the report of a heartbeat; {@code null} if the heartbeat has none. */
  ProgressThrottle heard(@Nullable Progress report) {
    return report == null ? this : new ProgressThrottle(recorded, due, report);
  }

  /** What is to be recorded now, if anything. */
  @Nullable Progress recordable(Instant now) {
    return now.isBefore(due) ? null : pending;
  }

  /** The pending report was recorded. */
  ProgressThrottle recorded(Instant now) {
    Duration pause = PAUSE.multipliedBy(1L << (2 * Math.min(recorded / STEP, STEPS_MAX)));
    return new ProgressThrottle(recorded + 1, now.plus(pause), null);
  }
}
