package io.grapevine.rest.model;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.grapevine.coordination.Schedule;
import io.grapevine.coordination.WorkCatalog;
import io.grapevine.job.JobSpec;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A schedule, as JSON.
 *
 * @param lastJob the id of the latest job that it has made
 */
public record ScheduleView(
    String name,
    String cron,
    String zone,
    Template job,
    String submitter,
    Instant nextRunAt,
    @Nullable String lastJob) {

  /** The job that each tick submits. */
  public record Template(
      String type, @Nullable RawJson payload, @JsonUnwrapped OptionsView options) {}

  /**
   * The view of a schedule.
   *
   * @param catalog hides the secrets of the payload
   */
  public static ScheduleView of(Schedule schedule, WorkCatalog catalog) {
    JobSpec job = schedule.job();
    byte[] payload = catalog.withoutSecrets(job.type(), job.payload()).bytes().array();
    return new ScheduleView(
        schedule.name(),
        schedule.cron().expression(),
        schedule.cron().zone().getId(),
        new Template(job.type().name(), RawJson.of(payload), OptionsView.of(job.options())),
        job.client(),
        schedule.nextRunAt(),
        Views.text(schedule.lastJob()));
  }
}
