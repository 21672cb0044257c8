package io.grapevine.rest.model;

import io.grapevine.coordination.directory.WorkCatalog;
import io.grapevine.coordination.schedule.Cron;
import io.grapevine.coordination.schedule.Interval;
import io.grapevine.coordination.schedule.Recurrence;
import io.grapevine.coordination.schedule.Schedule;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.rest.binding.RawJson;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A schedule, as JSON.
 *
 * @param stopped why the schedule has stopped and needs manual intervention; null if it has not
 * @param lastJob the id of the latest job that the schedule has submitted
 */
public record ScheduleView(
    String name,
    @Nullable String cron,
    @Nullable String zone,
    @Nullable Duration every,
    @Nullable JobSubmission job,
    String submitter,
    boolean paused,
    @Nullable String stopped,
    @Nullable Instant nextRunAt,
    @Nullable String lastJob,
    @Nullable JobStatus lastJobStatus,
    long skippedTurns,
    @Nullable Instant lastSkippedAt,
    @Nullable String lastSkipReason) {

  private static JobSubmission template(JobSpec job, WorkCatalog catalog) {
    byte[] payload = catalog.withoutSecrets(job.type(), job.payload()).bytes().array();
    return JobSubmission.template(job.type(), RawJson.of(payload), job.options());
  }

  /**
   * The view of a schedule.
   *
   * @param catalog the catalog that masks secrets in the payload
   */
  public static ScheduleView of(Schedule schedule, @Nullable String stopped, WorkCatalog catalog) {
    Schedule.Definition definition = schedule.definition();
    Recurrence recurrence = definition == null ? null : definition.recurrence();
    Schedule.Skips skips = schedule.skips();
    return new ScheduleView(
        schedule.id().name(),
        recurrence instanceof Cron cron ? cron.expression() : null,
        recurrence instanceof Cron cron ? cron.zone().getId() : null,
        recurrence instanceof Interval interval ? interval.length() : null,
        definition == null ? null : template(definition.job(), catalog),
        schedule.id().client(),
        schedule.isPaused(),
        stopped,
        schedule.isPaused() || stopped != null ? null : schedule.nextRunAt(),
        Views.text(schedule.lastJob()),
        schedule.lastStatus(),
        skips == null ? 0 : skips.count(),
        skips == null ? null : skips.latestAt(),
        skips == null ? null : skips.reason());
  }
}
