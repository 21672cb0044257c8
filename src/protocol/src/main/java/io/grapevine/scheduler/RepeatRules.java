package io.grapevine.scheduler;

import io.grapevine.job.Delivery;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import java.time.Duration;

/** What the options of a job allow when its worker is lost. */
public final class RepeatRules {
  /**
   * Jobs with a shorter timeout than this are never held, because the time spent waiting at the
   * worker counts towards the timeout.
   */
  private static final Duration MIN_HELD_TIMEOUT = Duration.ofSeconds(5);

  private RepeatRules() {}

  public static boolean mayRunTwice(JobSpec job) {
    return job.options().delivery() != Delivery.AT_MOST_ONCE && job.maxAttempts() > 1;
  }

  /** Whether the job's options allow a worker to hold it until a slot is free. */
  public static boolean mayBeHeld(JobSpec job) {
    JobOptions options = job.options();
    return mayRunTwice(job)
        && options.concurrency() == null
        && options.requirements().soft().isEmpty()
        && job.timeout().compareTo(MIN_HELD_TIMEOUT) >= 0;
  }
}
