package io.grapevine.client;

import java.time.Instant;
import java.util.Optional;

/** The state of a schedule at one moment. */
public interface ScheduleInfo {
  String name();

  /** Empty if the schedule is damaged in the store. */
  Optional<String> cron();

  /** Empty while the schedule is paused. */
  Optional<Instant> nextRunAt();

  /** The latest job that it has made. */
  Optional<JobId> lastJob();

  /** How many turns have made no job, usually because the previous one was unfinished. */
  long skippedTurns();
}
