package io.grapevine.coordination;

import io.grapevine.job.JobEvent;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Port: the schedules of a store. Safe for use by many threads. Each method waits for the store,
 * and throws a {@link JournalException} if that does not work.
 */
public interface ScheduleStore {
  /**
   * Adds a schedule, or replaces the one with the same name. A replacement keeps the reference to
   * the last job, and also keeps the next tick if the expression and time zone are unchanged.
   *
   * @param submission of the schedule's job
   * @param mayReplaceOthers whether a schedule of another client is replaced too
   * @return false if another client has the name, and nothing was changed
   */
  boolean put(Schedule schedule, JobEvent.Submitted submission, boolean mayReplaceOthers);

  Optional<Schedule> find(String name);

  /**
   * Schedules in the order of their names.
   *
   * @param client only those of this client; null for all
   * @param after only those with a later name
   */
  List<Schedule> list(@Nullable String client, String after, int limit);

  /** Counts the schedules of one client, or of all clients if {@code client} is null. */
  long count(@Nullable String client);

  void delete(String name);

  /**
   * Returns a limited number of schedules that are due, or whose next tick was computed after
   * {@code plannedAfter}, which indicates that a clock was ahead.
   */
  List<Schedule> due(Instant now, Instant plannedAfter);

  /** The earliest next tick of all schedules. */
  Optional<Instant> nextRunAt();

  /**
   * Moves a schedule on to its next tick, and stores a job in the same transaction. Nothing happens
   * if another requester has moved it first. The tick is skipped if the previous job is still
   * unfinished.
   *
   * @param job the job to store, which is also skipped if the tick is not due at {@code now}
   * @return whether the job was stored
   */
  boolean advance(Schedule schedule, Instant now, Instant next, JobEvent.Submitted job);
}
