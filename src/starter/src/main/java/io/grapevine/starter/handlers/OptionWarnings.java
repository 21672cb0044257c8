package io.grapevine.starter.handlers;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.job.JobOptions;
import io.grapevine.starter.settings.JobProperties;
import io.grapevine.work.WorkHandler;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns at startup about declared handler options that have no effect on this peer. */
public final class OptionWarnings {
  private static final Logger LOG = LoggerFactory.getLogger(OptionWarnings.class);

  private OptionWarnings() {}

  public static void log(WorkHandler handler, boolean isRequester, JobProperties limits) {
    if (isRequester) {
      warnOfLimits(handler, limits);
    }
    if (!handler.options().others().isEmpty()) {
      LOG.warn(
          "{} declares {}, which does not apply to jobs submitted by type name. Pass it explicitly"
              + " with each job from curl, Swagger UI or the command line.",
          handler.type(),
          String.join(", ", handler.options().others()));
    }
  }

  private static void warnOfLimits(WorkHandler handler, JobProperties limits) {
    JobOptions declared = handler.options().defaults();
    if (requireNonNullElse(declared.maxAttempts(), 1) > limits.maxAttempts()
        || requireNonNullElse(declared.attemptTimeout(), Duration.ZERO)
                .compareTo(JobOptions.MAX_TIMEOUT)
            > 0) {
      LOG.warn(
          "{} declares options above the limits of {} attempts (grapevine.jobs.max-attempts) and a"
              + " timeout of {} days, so those limits apply.",
          handler.type(),
          limits.maxAttempts(),
          JobOptions.MAX_TIMEOUT.toDays());
    }
  }
}
