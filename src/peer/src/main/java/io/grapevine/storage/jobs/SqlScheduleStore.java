package io.grapevine.storage.jobs;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.schedule.Cron;
import io.grapevine.coordination.schedule.Schedule;
import io.grapevine.coordination.schedule.ScheduleStore;
import io.grapevine.coordination.store.EventCodec;
import io.grapevine.job.Content;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.Statements;
import io.grapevine.storage.sql.StoreFailures;
import io.grapevine.storage.sql.Write;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.RowMapper;

/** Stores schedules in SQL. The statements are in {@code schedules.sql}. */
final class SqlScheduleStore implements ScheduleStore {
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(30);

  private final Database database;
  private final SqlBackend backend;
  private final Statements sql;

  SqlScheduleStore(SqlBackend backend) {
    this.database = backend.database();
    this.backend = backend;
    this.sql = database.statements(SqlScheduleStore.class, "schedules.sql");
  }

  @Override
  public void put(
      Schedule.Id id,
      Schedule.Origin origin,
      Cron cron,
      JobEvent.Submitted template,
      Instant now,
      @Nullable Boolean isPaused) {
    JobSpec job = template.spec();
    Instant next = cron.next(now);
    Optional<Schedule.Definition> old = find(id).map(Schedule::definition);
    boolean keepsTick = old.filter(it -> it.cron().isSameAs(cron)).isPresent();
    write(
        batch -> {
          batch.execute(
              sql.get("put")
                  .with("name", id.name())
                  .with("client", id.client())
                  .with("origin", origin)
                  .with("cron", cron.expression())
                  .with("zone", cron.zone().getId())
                  .with("template", EventCodec.encode(template))
                  .with("payload", job.payload().bytes().array())
                  .with("next_run_at", next)
                  .with("planned_at", now)
                  .with("keeps_tick", keepsTick));
          // Cancel the waiting job if the definition has changed. Annotated methods are exempt, so
          // that a deployment that only changes their options does not skip a run.
          if (origin != Schedule.Origin.ANNOTATION
              && old.filter(it -> isSameJob(it.job(), job)).isEmpty()) {
            batch.execute(
                sql.get("cancel_waiting_job").with("name", id.name()).with("client", id.client()));
          }
          if (isPaused != null) {
            pause(id, isPaused, next).addTo(batch);
          }
        });
    backend.wake();
  }

  /** Compares two templates without their ids and traces, which differ for each request. */
  private static boolean isSameJob(JobSpec old, JobSpec job) {
    return old.type().equals(job.type())
        && old.payload().equals(job.payload())
        && old.options().toBuilder().trace(job.options().trace()).build().equals(job.options());
  }

  @Override
  public void setPaused(Schedule.Id id, boolean isPaused, Instant next) {
    write(pause(id, isPaused, next));
  }

  private Write pause(Schedule.Id id, boolean isPaused, Instant next) {
    return batch ->
        batch.execute(
            sql.get("set_paused")
                .with("paused", isPaused)
                .with("next_run_at", next)
                .with("name", id.name())
                .with("client", id.client()));
  }

  @Override
  public Optional<Schedule> find(Schedule.Id id) {
    return select(
            sql.get("find").with("name", id.name()).with("client", id.client()),
            SqlScheduleStore::schedule)
        .stream()
        .findFirst();
  }

  @Override
  public List<Schedule> list(@Nullable String client, Schedule.Id after, int limit) {
    String own = requireNonNullElse(client, "");
    return select(
        sql.get("list")
            .with("client", own)
            .with("after_name", after.name())
            .with("after_client", after.client())
            .with("limit", limit),
        SqlScheduleStore::schedule);
  }

  @Override
  public long count(@Nullable String client) {
    return select(
            sql.get("count").with("client", requireNonNullElse(client, "")),
            (row, _) -> row.getLong(1))
        .getFirst();
  }

  @Override
  public void delete(Schedule.Id id) {
    write(
        batch ->
            batch.execute(sql.get("delete").with("name", id.name()).with("client", id.client())));
  }

  @Override
  public List<Schedule> due(Instant now, Instant plannedAfter) {
    return select(
        sql.get("due").with("now", now).with("planned_after", plannedAfter),
        SqlScheduleStore::schedule);
  }

  @Override
  public Outlook outlook() {
    return select(
            sql.get("outlook"),
            (row, _) -> new Outlook(QueueWatch.time(row, "next_run_at"), row.getInt("skipping")))
        .getFirst();
  }

  @Override
  public boolean advance(Schedule schedule, Tick tick) {
    String name = schedule.id().name();
    String client = schedule.id().client();
    JobEvent.Submitted job = tick.job();
    Schedule.Skips skips = tick.skips();
    SqlJobStore.Condition isOurTick =
        batch -> {
          if (batch.execute(
                  sql.get("advance")
                      .with("next_run_at", tick.next())
                      .with("now", tick.now())
                      .with("name", name)
                      .with("client", client)
                      .with("old_next_run_at", schedule.nextRunAt())
                      .with("old_planned_at", schedule.plannedAt()))
              == 0) {
            return false;
          }
          if (skips != null) {
            batch.execute(
                sql.get("record_skip")
                    .with("count", skips.count())
                    .with("now", tick.now())
                    .with("reason", skips.reason())
                    .with("name", name)
                    .with("client", client));
          }
          return job == null || recordJob(batch, schedule, job.job());
        };
    return job == null
        ? StoreFailures.await(database.writer().call(isOurTick::holds), WRITE_TIMEOUT)
        : enqueueIf(job, isOurTick);
  }

  @Override
  public boolean run(Schedule schedule, JobEvent.Submitted job) {
    return enqueueIf(job, batch -> recordJob(batch, schedule, job.job()));
  }

  private boolean enqueueIf(JobEvent.Submitted job, SqlJobStore.Condition condition) {
    return StoreFailures.await(backend.jobs().enqueueIf(job, null, condition), WRITE_TIMEOUT)
        .isPresent();
  }

  private boolean recordJob(WriteBatch batch, Schedule schedule, JobId job) throws SQLException {
    Schedule.Id id = schedule.id();
    JobId last = requireNonNullElse(schedule.lastJob(), job);
    return batch.execute(
            sql.get("record_job")
                .with("job", job)
                .with("name", id.name())
                .with("client", id.client())
                .with("last_job", last))
        > 0;
  }

  private void write(Write write) {
    StoreFailures.await(database.writer().submit(write), WRITE_TIMEOUT);
  }

  private <T> List<T> select(Sql query, RowMapper<T> mapper) {
    return StoreFailures.read(database.query(query, mapper)::list);
  }

  private static Schedule schedule(ResultSet row, int number) throws SQLException {
    byte[] last = row.getBytes("last_job");
    String status = row.getString("last_status");
    long skipped = row.getLong("skipped");
    Instant skippedAt = Columns.instant(row, "skipped_at");
    return new Schedule(
        new Schedule.Id(row.getString("name"), row.getString("client")),
        Schedule.Origin.valueOf(row.getString("origin")),
        definition(row),
        row.getInt("paused") == 1,
        Columns.instant(row, "next_run_at"),
        Columns.instant(row, "planned_at"),
        last == null ? null : Columns.job(last),
        status == null ? null : JobStatus.valueOf(status),
        skipped == 0 ? null : new Schedule.Skips(skipped, skippedAt, row.getString("skip_reason")));
  }

  /**
   * Decodes a schedule's definition. Returns null if the row is corrupt, so that it does not block
   * other schedules.
   */
  private static Schedule.@Nullable Definition definition(ResultSet row) throws SQLException {
    try {
      JobSpec job = ((JobEvent.Submitted) EventCodec.decode(row.getString("template"))).spec();
      Content payload = Content.of(job.payload().mediaType(), row.getBytes("payload"));
      Cron cron = new Cron(row.getString("cron"), ZoneId.of(row.getString("zone")));
      return payload.digest().equals(job.payload().digest())
          ? new Schedule.Definition(cron, job.withPayload(payload))
          : null;
    } catch (IllegalArgumentException | ClassCastException | DateTimeException damaged) {
      return null;
    }
  }
}
