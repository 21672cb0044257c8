package io.grapevine.storage.jobs;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import io.grapevine.coordination.StoredQueue;
import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.WorkType;
import io.grapevine.storage.sql.Columns;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.springframework.jdbc.core.simple.JdbcClient;

/**
 * Counts the store, for quotas and meters. Counting a million rows takes a noticeable time, so it
 * is done about once a second, and less often while it is slow. In between, the jobs that this
 * requester stores and ends are added and taken away. Safe for use by many threads.
 */
final class QueueCounts implements StoredQueue, AutoCloseable {

  private static final Duration INTERVAL_MIN = Duration.ofSeconds(1);
  private static final Duration INTERVAL_MAX = Duration.ofMinutes(1);

  /** The pause between counts, as a multiple of the time that the last one took. */
  private static final int PAUSE_FACTOR = 20;

  private final JobTables tables;
  private final JdbcClient reads;
  private final PeriodicTask task =
      new PeriodicTask("store-counts", INTERVAL_MIN, () -> JournalFailures.read(this::count));

  // Guarded by this.
  private Tally current = new Tally();

  /** The changes since the count in progress began, which it may have missed. */
  private Tally sinceCount = new Tally();

  private static final class Tally {
    final Map<String, Size> byClient = new HashMap<>();
    final Map<WorkType, Due> due = new HashMap<>();
    Size total = Size.ZERO;
    long scheduled;

    void add(String client, Size size) {
      byClient.merge(client, size, Size::plus);
      total = total.plus(size);
    }
  }

  QueueCounts(JobTables tables, JdbcClient reads) {
    this.tables = tables;
    this.reads = reads;
  }

  void start() {
    task.start();
  }

  /**
   * Notes that this requester has stored a job, if the sign is 1, or has ended one, if it is -1.
   */
  synchronized void changed(JobSpec job, int sign) {
    if (job.batch() == null || job.isBatch()) {
      Size size = new Size(sign, sign * job.payload().size());
      current.add(job.client(), size);
      sinceCount.add(job.client(), size);
    }
  }

  private Duration count() {
    long begin = System.nanoTime();
    synchronized (this) {
      sinceCount = new Tally();
    }
    Tally next = new Tally();
    for (String query : List.of("count_claimed", "count_waiting")) {
      reads.sql(tables.sql(query)).query((ResultSet row) -> add(row, next));
    }
    reads
        .sql(tables.sql("count_kept_keys"))
        .query((ResultSet row) -> next.add(row.getString(1), new Size(row.getLong(2), 0)));
    synchronized (this) {
      sinceCount.byClient.forEach(next::add);
      current = next;
    }
    return min(
        INTERVAL_MAX,
        max(INTERVAL_MIN, Duration.ofNanos(PAUSE_FACTOR * (System.nanoTime() - begin))));
  }

  private static void add(ResultSet row, Tally tally) throws SQLException {
    long jobs = row.getLong(4);
    tally.add(row.getString(1), new Size(jobs, row.getLong(5)));
    switch (row.getString(3)) {
      case "DUE" ->
          tally.due.merge(
              new WorkType(row.getString(2)),
              new Due(jobs, Instant.EPOCH.plusNanos(row.getLong(6))),
              Due::plus);
      case "SCHEDULED" -> tally.scheduled += jobs;
      default -> {}
    }
  }

  @Override
  public Optional<Hold> hold(JobId job) {
    byte[] id = Columns.id(job);
    String predecessors =
        "SELECT predecessor FROM job_predecessors WHERE job = ? ORDER BY predecessor";
    return JournalFailures.read(
        () -> {
          List<JobId> unfinished = reads.sql(predecessors).param(id).query(JobTables::id).list();
          return reads
              .sql("SELECT waits_for, lane, wake_at FROM jobs WHERE id = ? AND owner IS NULL")
              .param(id)
              .query(
                  (row, _) ->
                      new Hold(
                          Reason.valueOf(row.getString(1)),
                          row.getLong(2),
                          Instant.EPOCH.plusNanos(row.getLong(3)),
                          unfinished))
              .optional();
        });
  }

  @Override
  public synchronized Size size() {
    return current.total;
  }

  @Override
  public synchronized Size size(String client) {
    return current.byClient.getOrDefault(client, Size.ZERO);
  }

  @Override
  public synchronized long scheduled() {
    return current.scheduled;
  }

  @Override
  public synchronized Map<WorkType, Due> due() {
    return Map.copyOf(current.due);
  }

  @Override
  public void close() {
    task.close();
  }
}
