package io.grapevine.coordination;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What clients can do with schedules. Safe for use by many threads. Each method waits for the
 * store, and throws a {@link JournalException} if that does not work.
 */
public interface ScheduleService {
  /** The answer to {@link #put}. */
  sealed interface PutResult {}

  /** The schedule is durable. */
  record Stored(Schedule schedule, boolean isNew) implements PutResult {}

  /** Another client has a schedule with this name. */
  record NameTaken() implements PutResult {}

  /** The peer would not accept the job, or has too many schedules. */
  record Refused(Submission reason) implements PutResult {}

  /**
   * Adds or replaces a schedule. It belongs to the client of the job.
   *
   * @param name for which {@link Schedule#isName} holds
   * @param isAdministrator whether the client may replace the schedules of others
   */
  PutResult put(String name, Cron cron, JobRequest job, boolean isAdministrator);

  /** Finds a schedule of any client. */
  Optional<Schedule> find(String name);

  /** See {@link ScheduleStore#list}. */
  List<Schedule> list(@Nullable String client, String after, int limit);

  /** Deletes a schedule. The jobs that it has made stay. */
  void delete(String name);
}
