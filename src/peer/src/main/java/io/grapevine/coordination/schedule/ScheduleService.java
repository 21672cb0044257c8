package io.grapevine.coordination.schedule;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Job;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What clients can do with schedules. Safe for use by many threads. Each method waits for the
 * store, and throws a {@code StoreAccessException} if that does not work.
 */
public interface ScheduleService {
  /** The answer to {@link #put}. */
  sealed interface PutResult {}

  /** The schedule is durable. */
  record Stored(Schedule schedule, boolean isNew) implements PutResult {}

  /** The peer would not accept the job, or has too many schedules. */
  record Refused(Submission reason) implements PutResult {}

  /**
   * Adds or replaces a schedule of the job's client. If the job differs from the previous one, and
   * that has not started, it is cancelled.
   *
   * @param name a name for which {@link Schedule#isName} holds
   * @param isPaused whether the schedule is paused, or null to leave that unchanged
   */
  PutResult put(
      String name, Cron cron, JobRequest job, Schedule.Origin origin, @Nullable Boolean isPaused);

  /**
   * Begins or ends a pause. The ticks of a pause are not made up for, and do not count as skipped.
   */
  void setPaused(Schedule schedule, boolean isPaused);

  /** A sentence that says why a schedule makes no jobs until someone acts; empty if it works. */
  Optional<String> obstacle(Schedule schedule);

  /**
   * Makes a job now, also during a pause, and leaves the next tick as it is.
   *
   * @return the new job, or empty if there is an {@link #obstacle}, or the previous job is
   *     unfinished
   */
  Optional<Job> run(Schedule schedule);

  Optional<Schedule> find(Schedule.Id id);

  /** See {@link ScheduleStore#list}. */
  List<Schedule> list(@Nullable String client, Schedule.Id after, int limit);

  /** Deletes a schedule. The jobs that it has made stay. */
  void delete(Schedule.Id id);
}
