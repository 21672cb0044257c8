package io.grapevine.storage.queue;

import io.grapevine.coordination.JobRequest;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.data.Digest;
import io.grapevine.storage.rows.DamagedJobException;
import io.grapevine.storage.rows.HistoryText;
import io.grapevine.storage.rows.JobInserts;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.rows.UnfinishedJob;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.StoreLock;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Promotion} step that completes the submission of the jobs in {@code job_arrivals}. It
 * does what the transactions that inserted them could not: it acquires their idempotency and unique
 * keys, and links them to their predecessors. A job is cancelled if its key is already in use or a
 * predecessor no longer exists.
 *
 * <p>A job that needs a locked row is moved to the end of the arrival queue, so that it does not
 * block other jobs. Each statement processes all jobs of the step in bulk.
 */
final class Arrivals {
  private final WriteBatch batch;
  private final JobTables tables;
  private final JobInserts inserts;

  /** The jobs that have passed all checks so far, oldest first. */
  private final SortedMap<JobId, Arrival> left = new TreeMap<>();

  private final List<Sql> cancellations = new ArrayList<>();

  private record Row(
      JobId id, JobRequest.@Nullable Key key, int version, String history, boolean isNew) {}

  private record Arrival(Job job, JobRequest.@Nullable Key key) {}

  /**
   * The result of this step.
   *
   * @param hasMore whether another pass should follow immediately
   */
  record Result(List<JobSpec> admitted, boolean hasMore) {}

  Arrivals(WriteBatch batch, JobTables tables) {
    this.batch = batch;
    this.tables = tables;
    this.inserts = new JobInserts(tables);
  }

  Result admit(int limit, Instant now) throws SQLException {
    List<Row> rows = batch.query(tables.sql("take_arrivals").with("limit", limit), Arrivals::row);
    if (rows.isEmpty()) {
      return new Result(List.of(), false);
    }
    rows.forEach(this::decode);
    StoreLock.KEYS_AND_RATES.acquire(batch);
    postponeLocked(now);
    takeIdempotencyKeys();
    markPredecessors();
    inserts
        .takeUniqueKeys(batch, jobs())
        .forEach(
            (job, holder) ->
                cancel(
                    job,
                    "job %s has the same unique key, and has not started yet".formatted(holder)));
    link();
    batch.executeAll(cancellations);
    boolean hasAdvanced = !left.isEmpty() || rows.stream().anyMatch(Row::isNew);
    return new Result(jobs(), (rows.size() == limit && hasAdvanced) || !cancellations.isEmpty());
  }

  private static Row row(ResultSet row, int number) throws SQLException {
    String key = row.getString("key_name");
    return new Row(
        Columns.job(row, "job"),
        key == null ? null : new JobRequest.Key(key, Digest.ofDigest(row.getBytes("fingerprint"))),
        row.getInt("version"),
        Objects.requireNonNullElse(row.getString("submission"), ""),
        row.getLong("tried_at") == 0);
  }

  private void decode(Row row) {
    try {
      left.put(
          row.id(),
          new Arrival(
              UnfinishedJob.fold(HistoryText.read(row.version(), row.history(), 1)), row.key()));
    } catch (DamagedJobException _) {
      cancel(row.id(), "its history is damaged");
    }
  }

  private List<JobSpec> jobs() {
    return left.values().stream().map(it -> it.job().spec()).toList();
  }

  private void cancel(JobId job, String reason) {
    left.remove(job);
    cancellations.add(tables.sql("cancel_job").with("id", job).with("reason", reason));
  }

  private void postponeLocked(Instant now) throws SQLException {
    Set<JobId> needed = JobInserts.predecessorsOf(jobs());
    needed.addAll(left.keySet());
    Set<JobId> locked = tables.lockedElsewhere(batch, needed);
    List<Sql> rows = new ArrayList<>();
    for (Arrival arrival : List.copyOf(left.values())) {
      JobSpec job = arrival.job().spec();
      if (locked.contains(job.id())
          || !Collections.disjoint(locked, job.options().predecessors())) {
        rows.add(inserts.arrivalRow(job, arrival.key(), now));
        left.remove(job.id());
      }
    }
    batch.executeAll(rows);
  }

  private void takeIdempotencyKeys() throws SQLException {
    Set<JobId> keyless = new HashSet<>();
    Map<String, Sql> rows = new HashMap<>();
    left.forEach(
        (id, arrival) -> {
          if (arrival.key() != null) {
            keyless.add(id);
            rows.putIfAbsent(
                arrival.key().value(),
                JobInserts.keyRow(tables.sql("take_keys"), arrival.job(), arrival.key(), id));
          }
        });
    batch.queryAll(List.copyOf(rows.values()), JobTables::id).forEach(keyless::remove);
    keyless.forEach(
        id -> cancel(id, "another job took its idempotency key while its transaction was open"));
  }

  private void markPredecessors() throws SQLException {
    Set<JobId> found = tables.awaitEnds(batch, JobInserts.predecessorsOf(jobs()));
    for (JobSpec job : jobs()) {
      job.options().predecessors().stream()
          .filter(it -> !found.contains(it))
          .findFirst()
          .ifPresent(
              gone ->
                  cancel(
                      job.id(), "its predecessor %s was rolled back or deleted".formatted(gone)));
    }
  }

  private void link() throws SQLException {
    List<Sql> links = new ArrayList<>();
    jobs().forEach(job -> links.addAll(inserts.predecessorRows(job)));
    batch.executeAll(links);
    var ready = jobs().stream().filter(job -> job.options().predecessors().isEmpty());
    batch.execute(tables.sql("pass_arrivals").with("ids", ready.map(JobSpec::id).toList()));
  }
}
