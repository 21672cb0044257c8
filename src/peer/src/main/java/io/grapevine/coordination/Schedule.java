package io.grapevine.coordination;

import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import java.time.Instant;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Makes a job at each tick of a cron expression.
 *
 * @param name unique in its store; 1 to 63 letters, digits and {@code . _ -}
 * @param job what each tick submits, with an id of its own. Its client owns the schedule
 * @param nextRunAt the next tick; in the past if no requester was on at that time
 * @param lastJob the job of the latest tick that was not skipped; absent before the first
 */
public record Schedule(
    String name, Cron cron, JobSpec job, Instant nextRunAt, @Nullable JobId lastJob) {
  /** The label that names the schedule in each of its jobs. */
  public static final String LABEL = "schedule";

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");

  public static boolean isName(String text) {
    return NAME.matcher(text).matches();
  }
}
