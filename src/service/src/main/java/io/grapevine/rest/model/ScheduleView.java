package io.grapevine.rest.model;

import io.grapevine.coordination.directory.WorkCatalog;
import io.grapevine.coordination.schedule.Schedule;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.rest.binding.RawJson;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A schedule, as JSON.
 *
 * @param stopped why it makes no jobs until someone acts
 * @param lastJob the id of the latest job that it has made
 */
public record ScheduleView(
    String name,
    @Nullable String cron,
    @Nullable String zone,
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
    return JobSubmission.of(job.type(), RawJson.of(payload), job.options());
  }

  /**
   * The view of a schedule.
   *
   * @param catalog the catalog that hides the secrets of the payload
   */
  public static ScheduleView of(Schedule schedule, @Nullable String stopped, WorkCatalog catalog) {
    Schedule.Definition sound = schedule.definition();
    Schedule.Skips skips = schedule.skips();
    return new ScheduleView(
        schedule.id().name(),
        sound == null ? null : sound.cron().expression(),
        sound == null ? null : sound.cron().zone().getId(),
        sound == null ? null : template(sound.job(), catalog),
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
