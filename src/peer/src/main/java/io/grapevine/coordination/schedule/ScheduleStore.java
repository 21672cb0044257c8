package io.grapevine.coordination.schedule;

import io.grapevine.job.JobEvent;
import io.grapevine.job.JobStatus;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Persists schedules. Thread-safe. Each method blocks on the store, and throws a {@code
 * StoreAccessException} if it is unavailable.
 */
public interface ScheduleStore {
  /**
   * Adds or replaces a schedule. A replacement keeps the last job, and also the next tick if the
   * recurrence is the same.
   *
   * @param template the submission of the schedule's job
   * @param isPaused whether the schedule is paused, or null to leave that unchanged
   */
  void put(
      Schedule.Id id,
      Schedule.Origin origin,
      Recurrence recurrence,
      JobEvent.Submitted template,
      Instant now,
      @Nullable Boolean isPaused);

  /** Pauses or resumes a schedule. Sets the next tick to {@code next} only if the state changes. */
  void setPaused(Schedule.Id id, boolean isPaused, Instant next);

  Optional<Schedule> find(Schedule.Id id);

  /**
   * Lists schedules, sorted by name and client.
   *
   * @param client the client whose schedules are listed, or null for all clients
   * @param after the schedule after which the list starts
   */
  List<Schedule> list(@Nullable String client, Schedule.Id after, int limit);

  /** Lists the schedules of annotated methods of all clients. */
  List<Schedule> listAnnotated();

  /** Counts the schedules of one client, or of all clients if {@code client} is null. */
  long count(@Nullable String client);

  void delete(Schedule.Id id);

  /**
   * Returns a limited number of schedules that are due, or whose next tick was computed after
   * {@code plannedAfter}, which means that it was computed with a clock that was ahead.
   */
  List<Schedule> due(Instant now, Instant plannedAfter);

  /**
   * A summary of the schedules that are not paused.
   *
   * @param nextRunAt the earliest tick; {@link Instant#MAX} if there is none
   * @param stuck how many schedules have skipped their last two ticks, both for another reason than
   *     a running job
   */
  record Outlook(Instant nextRunAt, int stuck) {}

  Outlook outlook();

  /**
   * The changes that one tick makes to a schedule.
   *
   * @param schedule the schedule as it was read
   * @param next the time of the following tick
   * @param job the submission of the tick's job, or null if the tick creates none
   * @param skips the skipped ticks, or null if there are none
   */
  record Tick(
      Schedule schedule,
      Instant now,
      Instant next,
      JobEvent.@Nullable Submitted job,
      Schedule.@Nullable Skips skips) {
    /** Whether the tick is skipped for another reason than a previous job that is still running. */
    public boolean isObstructed() {
      return job == null && skips != null && schedule.lastStatus() != JobStatus.RUNNING;
    }
  }

  /**
   * Stores ticks with their jobs in one transaction, and returns those that it has stored. It omits
   * a tick whose schedule has changed since it was read, for example because another requester has
   * already stored that tick.
   */
  List<Tick> advance(List<Tick> ticks);

  /**
   * Stores a manually triggered job. Returns false if the schedule has created another job since it
   * was read.
   */
  boolean run(Schedule schedule, JobEvent.Submitted job);
}
