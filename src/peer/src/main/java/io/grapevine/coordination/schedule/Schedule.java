package io.grapevine.coordination.schedule;

import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import java.time.Instant;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Makes a job at each tick of a cron expression.
 *
 * @param definition the cron expression and the job, or null if they are damaged in the store
 * @param nextRunAt the next tick; in the past if no requester was on at that time, or during a
 *     pause
 * @param plannedAt when the schedule was last stored or advanced to its next tick
 * @param lastJob the latest job that it has made; absent before the first
 * @param lastStatus the status of the last job, also after the job was deleted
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
   * Each client has its own names.
   *
   * @param name a name of 1 to 63 letters, digits and {@code . _ -}
   */
  public record Id(String name, String client) {}

  /**
   * When the schedule ticks, and what it then does.
   *
   * @param job what each tick submits, with an id of its own
   */
  public record Definition(Cron cron, JobSpec job) {}

  /** How a schedule came about, which decides when it ends by itself. */
  public enum Origin {
    /** A client with an API key has put it. It stops while that key may not submit its job. */
    KEY,
    /** A method of an application declares it. It is deleted when no running instance does. */
    ANNOTATION,
    /** Any other client has put it. */
    CLIENT
  }

  /**
   * The ticks that have made no job.
   *
   * @param reason the reason for the latest skip, as a sentence
   */
  public record Skips(long count, Instant latestAt, String reason) {}

  /** The label that names the schedule in each of its jobs. No client can set it. */
  public static final String LABEL = "schedule";

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");

  public static boolean isName(String text) {
    return NAME.matcher(text).matches();
  }
}
