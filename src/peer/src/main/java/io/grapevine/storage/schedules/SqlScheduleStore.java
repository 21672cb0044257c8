package io.grapevine.storage.schedules;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.schedule.Cron;
import io.grapevine.coordination.schedule.Interval;
import io.grapevine.coordination.schedule.Recurrence;
import io.grapevine.coordination.schedule.Schedule;
import io.grapevine.coordination.schedule.ScheduleStore;
import io.grapevine.coordination.store.EventCodec;
import io.grapevine.coordination.store.NewJob;
import io.grapevine.job.Content;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.storage.jobs.JobIntake;
import io.grapevine.storage.queue.JobSignals;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.GroupWriter;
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
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Stores schedules in SQL. The statements are in {@code schedules.sql}. */
public final class SqlScheduleStore implements ScheduleStore {
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(30);

  private final Database database;
  private final JobIntake intake;
  private final JobSignals signals;
  private final Statements sql;

  public SqlScheduleStore(Database database, JobIntake intake, JobSignals signals) {
    this.database = database;
    this.intake = intake;
    this.signals = signals;
    this.sql = database.statements(SqlScheduleStore.class, "schedules.sql");
  }

  @Override
  public void put(
      Schedule.Id id,
      Schedule.Origin origin,
      Recurrence recurrence,
      JobEvent.Submitted template,
      Instant now,
      @Nullable Boolean isPaused) {
    JobSpec job = template.spec();
    Optional<Schedule> stored = find(id);
    Optional<Schedule.Definition> old = stored.map(Schedule::definition);
    boolean keepsTick =
        old.filter(it -> it.recurrence().equals(recurrence)).isPresent()
            && !stored.orElseThrow().plannedAt().isAfter(now.plus(Schedule.CLOCK_CORRECTION));
    Instant next = recurrence.next(now, keepsTick ? stored.orElseThrow().nextRunAt() : now);
    write(
        batch -> {
          batch.execute(
              withRecurrence(sql("put", id), recurrence)
                  .with("origin", origin)
                  .with("template", EventCodec.encode(template))
                  .with("payload", job.payload().bytes().array())
                  .with("next_run_at", next)
                  .with("planned_at", now)
                  .with("keeps_tick", keepsTick));
          // Cancel the waiting job if the definition has changed. Annotated methods are exempt, so
          // that a deployment that only changes their options does not skip a run.
          if (origin != Schedule.Origin.ANNOTATION
              && old.filter(it -> isSameJob(it.job(), job)).isEmpty()) {
            batch.execute(sql("cancel_waiting_job", id));
          }
          if (isPaused != null) {
            pause(id, isPaused, next).addTo(batch);
          }
        });
    signals.wake();
  }

  private static Sql withRecurrence(Sql put, Recurrence recurrence) {
    return switch (recurrence) {
      case Cron cron ->
          put.with("cron", cron.expression()).with("zone", cron.zone().getId()).with("every", null);
      case Interval(Duration length) ->
          put.with("cron", "").with("zone", "").with("every", length.toNanos());
    };
  }

  /**
   * Compares two templates without their ids and traces, which differ for each request. An option
   * with the same value is the same, whether it is named or a default.
   */
  private static boolean isSameJob(JobSpec old, JobSpec job) {
    JobOptions options = job.options();
    return old.type().equals(job.type())
        && old.payload().equals(job.payload())
        && old.options().toBuilder()
            .trace(options.trace())
            .ownDelivery(options.ownDelivery())
            .declarable(options.declarable())
            .build()
            .equals(options);
  }

  @Override
  public void setPaused(Schedule.Id id, boolean isPaused, Instant next) {
    write(pause(id, isPaused, next));
  }

  private Write pause(Schedule.Id id, boolean isPaused, Instant next) {
    return batch ->
        batch.execute(sql("set_paused", id).with("paused", isPaused).with("next_run_at", next));
  }

  @Override
  public Optional<Schedule> find(Schedule.Id id) {
    return database.first(sql("find", id), SqlScheduleStore::schedule);
  }

  @Override
  public List<Schedule> list(@Nullable String client, Schedule.Id after, int limit) {
    Sql list = client == null ? sql.get("list") : sql.get("list_of_client").with("client", client);
    return database.list(
        list.with("after_name", after.name())
            .with("after_client", after.client())
            .with("limit", limit),
        SqlScheduleStore::schedule);
  }

  @Override
  public List<Schedule> listAnnotated() {
    return database.list(sql.get("list_annotated"), SqlScheduleStore::schedule);
  }

  @Override
  public long count(@Nullable String client) {
    Sql count =
        client == null ? sql.get("count") : sql.get("count_of_client").with("client", client);
    return database.list(count, (row, _) -> row.getLong(1)).getFirst();
  }

  @Override
  public void delete(Schedule.Id id) {
    write(batch -> batch.execute(sql("delete", id)));
  }

  @Override
  public List<Schedule> due(Instant now, Instant plannedAfter) {
    return Stream.of(sql.get("due"), sql.get("planned_after").with("time", plannedAfter))
        .flatMap(
            query -> database.list(query.with("now", now), SqlScheduleStore::schedule).stream())
        .toList();
  }

  @Override
  public Outlook outlook() {
    return database
        .list(
            sql.get("outlook"),
            (row, _) ->
                new Outlook(Columns.instantOrMax(row, "next_run_at"), row.getInt("skipping")))
        .getFirst();
  }

  @Override
  public List<Tick> advance(List<Tick> ticks) {
    List<Tick> stored =
        StoreFailures.await(database.writer().call(batch -> advance(batch, ticks)), WRITE_TIMEOUT);
    for (Tick tick : stored) {
      if (tick.job() != null) {
        intake.committed(List.of(new NewJob(tick.job(), null)));
      }
    }
    return stored;
  }

  private List<Tick> advance(WriteBatch batch, List<Tick> ticks) throws SQLException {
    List<Sql> locks = ticks.stream().map(tick -> lockIfUnchanged(tick.schedule())).toList();
    Set<Schedule.Id> locked = new HashSet<>(batch.queryAll(locks, SqlScheduleStore::id));
    List<Tick> ours = ticks.stream().filter(it -> locked.contains(it.schedule().id())).toList();
    batch.executeAll(ours.stream().map(this::update).toList());
    for (Tick tick : ours) {
      if (tick.job() != null) {
        intake.insertion(List.of(new NewJob(tick.job(), null))).addTo(batch);
      }
    }
    return ours;
  }

  private Sql lockIfUnchanged(Schedule schedule) {
    return sql("lock_if_unchanged", schedule.id())
        .with("next_run_at", schedule.nextRunAt())
        .with("planned_at", schedule.plannedAt())
        .with("last_job", schedule.lastJob());
  }

  private Sql update(Tick tick) {
    Schedule.Skips skips = tick.skips();
    return sql("advance", tick.schedule().id())
        .with("next_run_at", tick.next())
        .with("now", tick.now())
        .with("job", tick.job() == null ? null : tick.job().job())
        .with("has_job", tick.job() != null)
        .with("skips", skips == null ? 0L : skips.count())
        .with("skipped_at", skips == null ? null : skips.latestAt())
        .with("reason", skips == null ? null : skips.reason())
        .with("is_obstructed", tick.isObstructed());
  }

  @Override
  public boolean run(Schedule schedule, JobEvent.Submitted job) {
    List<NewJob> jobs = List.of(new NewJob(job, null));
    GroupWriter.Call<Boolean> run =
        batch -> {
          boolean isRecorded = recordJob(batch, schedule, job.job());
          intake.insertion(isRecorded ? jobs : List.of()).addTo(batch);
          return isRecorded;
        };
    boolean isStored = StoreFailures.await(database.writer().call(run), WRITE_TIMEOUT);
    intake.committed(isStored ? jobs : List.of());
    return isStored;
  }

  private boolean recordJob(WriteBatch batch, Schedule schedule, JobId job) throws SQLException {
    JobId last = requireNonNullElse(schedule.lastJob(), job);
    Sql change = sql("record_job", schedule.id()).with("job", job).with("last_job", last);
    return batch.execute(change) > 0;
  }

  private Sql sql(String name, Schedule.Id id) {
    return sql.get(name).with("name", id.name()).with("client", id.client());
  }

  private void write(Write write) {
    StoreFailures.await(database.writer().submit(write), WRITE_TIMEOUT);
  }

  private static Schedule.Id id(ResultSet row, int number) throws SQLException {
    return new Schedule.Id(row.getString("name"), row.getString("client"));
  }

  private static Schedule schedule(ResultSet row, int number) throws SQLException {
    byte[] last = row.getBytes("last_job");
    String status = row.getString("last_status");
    long skipped = row.getLong("skipped");
    Instant skippedAt = Columns.instant(row, "skipped_at");
    return new Schedule(
        id(row, number),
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
      long every = row.getLong("every");
      Recurrence recurrence =
          every == 0
              ? new Cron(row.getString("cron"), ZoneId.of(row.getString("zone")))
              : new Interval(Duration.ofNanos(every));
      return payload.digest().equals(job.payload().digest())
          ? new Schedule.Definition(recurrence, job.withPayload(payload))
          : null;
    } catch (IllegalArgumentException | ClassCastException | DateTimeException damaged) {
      return null;
    }
  }
}
