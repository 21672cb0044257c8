package io.grapevine.storage.jobs;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.Cron;
import io.grapevine.coordination.Schedule;
import io.grapevine.coordination.ScheduleStore;
import io.grapevine.coordination.journal.EventCodec;
import io.grapevine.job.Content;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Write;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The table of schedules. */
final class SqlScheduleStore implements ScheduleStore {
  private static final Logger LOG = LoggerFactory.getLogger(SqlScheduleStore.class);
  private static final Duration WRITE_LIMIT = Duration.ofSeconds(30);

  private static final String PUT =
      """
      INSERT INTO schedules AS kept (name, client, cron, zone, template, payload, next_run_at, planned_at)
      VALUES (?, ?, ?, ?, ?, ?, ?, ?)
      ON CONFLICT (name) DO UPDATE SET client = excluded.client, cron = excluded.cron, zone = excluded.zone,
        template = excluded.template, payload = excluded.payload, planned_at = excluded.planned_at,
        next_run_at = CASE WHEN kept.cron = excluded.cron AND kept.zone = excluded.zone
          THEN kept.next_run_at ELSE excluded.next_run_at END
      WHERE kept.client = excluded.client OR ? = 1
      """;

  private static final String ADVANCE =
      "UPDATE schedules SET next_run_at = ?, planned_at = ? WHERE name = ? AND next_run_at = ?";

  private static final String RECORD_JOB =
      "UPDATE schedules SET last_job = ? WHERE name = ? AND NOT EXISTS"
          + " (SELECT 1 FROM jobs WHERE id = last_job AND outcome IS NULL)";

  private final Database database;
  private final SqlJobJournal journal;

  SqlScheduleStore(Database database, SqlJobJournal journal) {
    this.database = database;
    this.journal = journal;
  }

  @Override
  public boolean put(Schedule schedule, JobEvent.Submitted submission, boolean mayReplaceOthers) {
    Object[] row = {
      schedule.name(),
      schedule.job().client(),
      schedule.cron().expression(),
      schedule.cron().zone().getId(),
      EventCodec.encode(submission),
      schedule.job().payload().bytes().array(),
      Columns.nanos(schedule.nextRunAt()),
      Columns.nanos(submission.at()),
      mayReplaceOthers ? 1 : 0
    };
    AtomicBoolean isStored = new AtomicBoolean();
    write(batch -> isStored.set(batch.execute(PUT, row) > 0));
    return isStored.get();
  }

  @Override
  public Optional<Schedule> find(String name) {
    return select("name = ?", name).stream().findFirst();
  }

  @Override
  public List<Schedule> list(@Nullable String client, String after, int limit) {
    String own = requireNonNullElse(client, "");
    return select("? IN ('', client) AND name > ? ORDER BY name LIMIT ?", own, after, limit);
  }

  @Override
  public long count(@Nullable String client) {
    String sql = "SELECT count(*) FROM schedules WHERE ? IN ('', client)";
    return JournalFailures.read(
        () ->
            database
                .reads()
                .sql(sql)
                .param(requireNonNullElse(client, ""))
                .query(Long.class)
                .single());
  }

  @Override
  public void delete(String name) {
    write(batch -> batch.execute("DELETE FROM schedules WHERE name = ?", name));
  }

  @Override
  public List<Schedule> due(Instant now, Instant plannedAfter) {
    return select(
        "next_run_at <= ? OR planned_at > ? ORDER BY next_run_at LIMIT 100",
        Columns.nanos(now),
        Columns.nanos(plannedAfter));
  }

  @Override
  public Optional<Instant> nextRunAt() {
    String sql = "SELECT next_run_at FROM schedules ORDER BY next_run_at LIMIT 1";
    return JournalFailures.read(() -> database.reads().sql(sql).query(Long.class).optional())
        .map(Instant.EPOCH::plusNanos);
  }

  @Override
  public boolean advance(Schedule schedule, Instant now, Instant next, JobEvent.Submitted job) {
    String name = schedule.name();
    long tick = Columns.nanos(schedule.nextRunAt());
    SqlJobJournal.Condition isOurTick =
        batch ->
            batch.execute(ADVANCE, Columns.nanos(next), Columns.nanos(now), name, tick) > 0
                && !schedule.nextRunAt().isAfter(now)
                && batch.execute(RECORD_JOB, Columns.id(job.job()), name) > 0;
    return JournalFailures.await(journal.enqueueIf(job, null, isOurTick), WRITE_LIMIT);
  }

  /**
   * Writes as an erasure, because a replaced payload may have secrets that must not stay in
   * SQLite's WAL.
   */
  private void write(Write write) {
    JournalFailures.await(database.writer().submitErasure(write, 0), WRITE_LIMIT);
  }

  private List<Schedule> select(String condition, Object... values) {
    return JournalFailures.read(
        () ->
            database
                .reads()
                .sql("SELECT * FROM schedules WHERE " + condition)
                .params(values)
                .query((row, _) -> schedule(row))
                .list()
                .stream()
                .flatMap(Optional::stream)
                .toList());
  }

  /** Empty if the row is damaged, so that it holds up no other schedule. */
  private static Optional<Schedule> schedule(ResultSet row) throws SQLException {
    String name = row.getString("name");
    try {
      JobSpec job = ((JobEvent.Submitted) EventCodec.decode(row.getString("template"))).spec();
      Content payload = Content.of(job.payload().mediaType(), row.getBytes("payload"));
      if (!payload.digest().equals(job.payload().digest())) {
        throw new IllegalArgumentException("the payload does not match its digest");
      }
      byte[] last = row.getBytes("last_job");
      return Optional.of(
          new Schedule(
              name,
              new Cron(row.getString("cron"), ZoneId.of(row.getString("zone"))),
              job.withPayload(payload),
              Instant.EPOCH.plusNanos(row.getLong("next_run_at")),
              last == null ? null : Columns.job(last)));
    } catch (IllegalArgumentException | ClassCastException | DateTimeException damaged) {
      LOG.error("The schedule {} is damaged in the store and makes no jobs. Put it again.", name);
      return Optional.empty();
    }
  }
}
