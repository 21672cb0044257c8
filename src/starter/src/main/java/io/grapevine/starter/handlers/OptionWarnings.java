package io.grapevine.starter.handlers;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.queue.Queues;
import io.grapevine.coordination.schedule.Cron;
import io.grapevine.coordination.schedule.Interval;
import io.grapevine.coordination.schedule.Recurrence;
import io.grapevine.job.JobOptions;
import io.grapevine.job.WorkType;
import io.grapevine.starter.settings.JobProperties;
import io.grapevine.work.WorkHandler;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** Warns at startup about declared handler options that have no effect on this peer. */
public final class OptionWarnings {
  private static final Logger LOG = LoggerFactory.getLogger(OptionWarnings.class);

  private OptionWarnings() {}

  public static void log(
      WorkHandler handler, boolean isRequester, boolean hasJoinedOthers, JobProperties limits) {
    if (!isRequester || hasJoinedOthers) {
      warnOfDefaults(handler);
    }
    if (isRequester) {
      warnOfLimits(handler, limits);
    } else if (handler instanceof MethodHandler method) {
      method.schedule().ifPresent(recurrence -> warnOfSchedule(handler.type(), recurrence));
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

  private static void warnOfDefaults(WorkHandler handler) {
    JobOptions declared = handler.options().defaults();
    ObjectNode defaults =
        JsonMapper.shared()
            .valueToTree(
                new Queues.Defaults(
                    declared.attemptTimeout(), declared.maxAttempts(), declared.backoff()));
    if (!defaults.removeNulls().isEmpty()) {
      LOG.warn(
          "{} declares {}, which applies to jobs submitted by type name only if their requester"
              + " also has this handler. Otherwise, set the queue's defaults: {}",
          handler.type(),
          String.join(", ", defaults.propertyNames()),
          put("queues/" + handler.type(), defaults.objectNode().set("defaults", defaults)));
    }
  }

  private static void warnOfSchedule(WorkType type, Recurrence recurrence) {
    ObjectNode schedule = JsonMapper.shared().createObjectNode();
    switch (recurrence) {
      case Cron cron -> schedule.put("cron", cron.expression()).put("zone", cron.zone().getId());
      case Interval(Duration length) -> schedule.put("every", length.toString());
    }
    schedule.putObject("job").put("type", type.name()).putNull("payload");
    LOG.warn(
        "{} declares a schedule, which fires only at a requester. This worker will run the"
            + " scheduled jobs, but will not submit them. Unless a requester has this handler too,"
            + " create the schedule: {}",
        type,
        put("schedules/" + type, schedule));
  }

  private static String put(String path, JsonNode body) {
    return "curl -X PUT \"$GRAPEVINE_URL/api/v1/%s\" -H \"Authorization: Bearer $GRAPEVINE_KEY\" -H 'Content-Type: application/json' -d '%s'"
        .formatted(path, body);
  }
}
