package io.grapevine.coordination.schedule;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Job;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Client operations on schedules. Thread-safe. Each method blocks on the store, and throws a {@code
 * StoreAccessException} if it is unavailable.
 */
public interface ScheduleService {
  /** The result of {@link #put}. */
  sealed interface PutResult {}

  /** The schedule was stored durably. */
  record Stored(Schedule schedule, boolean isNew) implements PutResult {}

  /**
   * The schedule was refused, because its job is not acceptable or there are too many schedules.
   */
  record Refused(Submission reason) implements PutResult {}

  /**
   * Adds or replaces a schedule for the job's client. If the job definition has changed, the
   * schedule's previous job is cancelled unless it has already started.
   *
   * @param name a name that {@link Schedule#isName} accepts
   * @param isPaused whether the schedule is paused, or null to leave that unchanged
   */
  PutResult put(
      String name,
      Recurrence recurrence,
      JobRequest job,
      Schedule.Origin origin,
      @Nullable Boolean isPaused);

  /** Returns why {@link #put} would refuse this schedule now, or empty if it would store it. */
  Optional<Submission> refusal(String name, JobRequest job);

  /**
   * Pauses or resumes a schedule. Ticks that fall within a pause are not run later, and do not
   * count as skipped.
   */
  void setPaused(Schedule schedule, boolean isPaused);

  /**
   * Returns a sentence that describes a problem that keeps the schedule from creating jobs, or
   * empty if there is none.
   */
  Optional<String> obstacle(Schedule schedule);

  /**
   * Creates a job immediately, even if the schedule is paused. Does not affect the next tick.
   *
   * @return the new job, or empty if there is an {@link #obstacle}, or the previous job is
   *     unfinished
   */
  Optional<Job> run(Schedule schedule);

  Optional<Schedule> find(Schedule.Id id);

  /** See {@link ScheduleStore#list}. */
  List<Schedule> list(@Nullable String client, Schedule.Id after, int limit);

  /** Lists the schedules of annotated methods of all clients. */
  List<Schedule> listAnnotated();

  /** Deletes a schedule, but not the jobs that it has created. */
  void delete(Schedule.Id id);
}
