package io.grapevine.storage.queue;

import io.grapevine.coordination.store.EventCodec;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.scheduler.SchedulerEffect.Claim;
import io.grapevine.scheduler.SchedulerEvent.Claimed.Rest;
import io.grapevine.scheduler.queue.Lanes;
import io.grapevine.storage.queue.LaneCursors.Place;
import io.grapevine.storage.rows.DamagedJobException;
import io.grapevine.storage.rows.HistoryText;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.rows.UnfinishedJob;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Claims and awards the first jobs of one lane within a transaction. One statement locks and reads
 * the jobs, and another sets their owner, worker, attempt and token. The row locks prevent a
 * concurrent cancellation.
 *
 * @param chosen the only jobs that may start, or null to take the first jobs of the lane
 */
public record LaneClaim(
    JobTables tables, SqlQueues queues, Claim claim, Place from, @Nullable List<JobId> chosen) {
  /**
   * How many jobs beyond the requested number are checked for oversized payloads. Oversized jobs
   * are moved to a separate lane.
   */
  private static final int MAX_MOVED = 50;

  /** A claimed row, with the decoded job if it was awarded. */
  public record Taken(JobTables.Claimed row, @Nullable UnfinishedJob awarded) {}

  /**
   * The result of the claim.
   *
   * @param next the position of the first job remaining in the lane
   */
  public record Result(List<Taken> jobs, Rest rest, Optional<Place> next) {}

  private record Row(Place place, JobTables.Claimed job) {}

  public Result run(WriteBatch batch, Instant now) throws SQLException {
    // Acquire these locks before locking job rows. Other writes use the same order, which avoids
    // deadlocks.
    queues.lockRules(batch, claim.sample().type());
    if (claim.sample().options().uniqueKey() != null) {
      tables.lockUniqueKeys(batch);
    }
    int wanted = claim.grants().size();
    if (claim.maxPayloadSize() < Long.MAX_VALUE
        && batch.execute(
                tables
                    .sql("move_oversized")
                    .with("lane", claim.lane())
                    .with("from_due_at", from.dueAt())
                    .with("from_id", from.id())
                    .with("limit", wanted + MAX_MOVED)
                    .with("oversized_lane", Lanes.oversized(claim.lane()))
                    .with("max_size", claim.maxPayloadSize()))
            > 0) {
      return new Result(List.of(), Rest.MORE, Optional.of(from));
    }
    Sql lock =
        chosen == null
            ? tables.sql("lock_lane").with("from_due_at", from.dueAt()).with("from_id", from.id())
            : tables.sql("lock_chosen").with("ids", chosen);
    List<Row> rows =
        batch.query(
            lock.with("lane", claim.lane()).with("limit", wanted + 1),
            (row, number) -> new Row(place(row, number), tables.claimed(row, number)));
    List<Taken> jobs = new ArrayList<>();
    int awards = 0;
    for (Row row : rows.subList(0, Math.min(wanted, rows.size()))) {
      UnfinishedJob job =
          claim.awards() && awards == jobs.size() ? award(awards, row.job(), now) : null;
      awards += job == null ? 0 : 1;
      jobs.add(new Taken(row.job(), job));
    }
    int allowed = queues.startUpTo(batch, claim.sample().type(), awards);
    List<Taken> taken = allowed < awards ? jobs.subList(0, allowed) : jobs;
    for (Taken job : taken) {
      write(batch, job);
    }
    Optional<Place> next =
        taken.size() < rows.size()
            ? Optional.of(rows.get(taken.size()).place())
            : beforeCursor(batch);
    Rest rest = next.isPresent() ? Rest.MORE : Rest.NONE;
    return new Result(taken, allowed < awards ? Rest.LIMITED : rest, next);
  }

  private @Nullable UnfinishedJob award(int place, JobTables.Claimed row, Instant now) {
    try {
      UnfinishedJob job = JobTables.load(row);
      List<JobEvent> entries = claim.award(place, row.fromQueue(job.history(), now));
      if (entries.isEmpty()) {
        return null;
      }
      var _ = job.addAll(entries, null);
      return job;
    } catch (DamagedJobException _) {
      return null; // The corrupt job is failed after the commit.
    }
  }

  private void write(WriteBatch batch, Taken taken) throws SQLException {
    Sql update =
        tables.sql("award_jobs").with("id", taken.row().id()).with("owner", claim.requester());
    if (taken.awarded() == null) {
      batch.add(
          update
              .with("status", null)
              .with("worker", null)
              .with("version", null)
              .with("history", null));
      return;
    }
    UnfinishedJob.Change change = taken.awarded().change();
    Job job = change.job();
    batch.add(
        update
            .with("status", job.status())
            .with("worker", String.valueOf(job.worker()))
            .with("version", EventCodec.VERSION)
            .with("history", HistoryText.afterSubmission(change.history())));
    tables.freeUniqueKey(batch, job);
    // It is safe to mark the change as written before the commit, because this object is discarded
    // if the transaction fails.
    var _ = taken.awarded().written(change);
  }

  /**
   * Returns the lane's first job if it is before the cursor. Jobs after the cursor are ignored:
   * this claim skipped them because they are locked, so retrying would cause a busy loop.
   */
  private Optional<Place> beforeCursor(WriteBatch batch) throws SQLException {
    return from.equals(Place.START)
        ? Optional.empty()
        : batch
            .query(tables.sql("first_of_lane").with("lane", claim.lane()), LaneClaim::place)
            .stream()
            .filter(first -> first.compareTo(from) < 0)
            .findFirst();
  }

  private static Place place(ResultSet row, int number) throws SQLException {
    return new Place(row.getLong("due_at"), Columns.job(row, "id"));
  }
}
