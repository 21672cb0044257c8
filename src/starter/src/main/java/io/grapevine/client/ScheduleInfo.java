package io.grapevine.client;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** A snapshot of a schedule's state. */
public interface ScheduleInfo {
  String name();

  /** The cron expression; empty if the schedule has an interval, or is corrupt. */
  Optional<String> cron();

  /** The interval; empty if the schedule has a cron expression, or is corrupt. */
  Optional<Duration> every();

  /** The time of the next tick; empty while the schedule is paused. */
  Optional<Instant> nextRunAt();

  /** The most recent job that this schedule created. */
  Optional<JobId> lastJob();

  /**
   * The number of skipped ticks. A tick is usually skipped because the previous job has not
   * finished.
   */
  long skippedTurns();
}
