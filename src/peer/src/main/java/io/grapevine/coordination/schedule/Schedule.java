package io.grapevine.coordination.schedule;

import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A schedule that creates a job at each tick of a cron expression or an interval.
 *
 * @param definition the recurrence and the job, or null if they are damaged in the store
 * @param nextRunAt the time of the next tick. It may be in the past if no requester was running at
 *     that time, or while the schedule is paused
 * @param plannedAt when the schedule was last stored or advanced to its next tick
 * @param lastJob the most recently created job, or null if there is none yet
 * @param lastStatus the status of the last job, retained even after the job is deleted
 * @param skips the skipped ticks, or null if there are none
 */
public record Schedule(
    Id id,
    Origin origin,
    @Nullable Definition definition,
    boolean isPaused,
    Instant nextRunAt,
    Instant plannedAt,
    @Nullable JobId lastJob,
    @Nullable JobStatus lastStatus,
    @Nullable Skips skips) {
  /**
   * Identifies a schedule. Names are unique per client.
   *
   * @param name a name that {@link #isName} accepts
   */
  public record Id(String name, String client) {}

  /**
   * When a schedule ticks, and what it submits.
   *
   * @param job the template for the submitted jobs, each of which gets a new id
   */
  public record Definition(Recurrence recurrence, JobSpec job) {}

  /** How a schedule was created, which determines when it stops automatically. */
  public enum Origin {
    /**
     * Created by a client with an API key. It creates no jobs while that key is not allowed to
     * submit them.
     */
    KEY,
    /**
     * Declared by an annotated method. It is deleted when no running instance of the application
     * declares it.
     */
    ANNOTATION,
    /** Created by any other client. */
    CLIENT
  }

  /**
   * The ticks that were skipped without creating a job.
   *
   * @param reason the reason for the latest skip, as a sentence
   */
  public record Skips(long count, Instant latestAt, String reason) {}

  /**
   * The job label that holds the name of the schedule that created the job. Clients cannot set it.
   */
  public static final String LABEL = "schedule";

  /**
   * If the clock goes back by more than this, it is assumed to have been wrong, as in Vixie cron.
   */
  public static final Duration CLOCK_CORRECTION = Duration.ofHours(3);

  /** What a name consists of, for error messages. */
  public static final String NAME_RULE =
      "1 to 63 ASCII letters, digits, dots, underscores and hyphens, starting with a letter or"
          + " digit";

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");

  public static boolean isName(String text) {
    return NAME.matcher(text).matches();
  }
}
