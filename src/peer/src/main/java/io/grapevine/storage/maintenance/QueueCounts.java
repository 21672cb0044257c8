package io.grapevine.storage.maintenance;

import static io.grapevine.limits.Comparables.max;

import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.coordination.queue.StoredQueue;
import io.grapevine.coordination.queue.StoredQueue.Size;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.WorkType;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.StoreFailures;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.jdbc.core.RowCallbackHandler;

/**
 * Counts the stored jobs, for quotas and metrics. Counting a million rows is expensive, so a full
 * count runs about once a second, and less often if it is slow. In between, the counts are adjusted
 * for the jobs that this requester stores and finishes. Thread-safe.
 */
public final class QueueCounts implements StoredQueue, AutoCloseable {

  private static final Duration MIN_INTERVAL = Duration.ofSeconds(1);

  /**
   * If the last count took less than this, {@link #byType} recounts instead of using the cached
   * numbers.
   */
  private static final Duration QUICK = Duration.ofMillis(100);

  /** The number of rows up to which counting is cheap enough not to need caching. */
  static final int FEW_ROWS = 2_000;

  private static final Duration MAX_DEAD_AGE = Duration.ofMinutes(1);

  private final JobTables tables;
  private final Database database;
  private final PeriodicTask task =
      new PeriodicTask("store-counts", MIN_INTERVAL, () -> StoreFailures.read(this::count));

  /** Held during a count. */
  private final Object counting = new Object();

  private volatile Duration countTook = Duration.ZERO;
  private volatile Map<String, Long> keys = Map.of();
  private final LongAdder deadDeletedEarly = new LongAdder();
  private final LongAdder resultsDeletedEarly = new LongAdder();
  private final LongAdder deadChanges = new LongAdder();
  private volatile DeadJobs deadJobs = new DeadJobs(Map.of(), 0, 0);

  // Guarded by this.
  private Tally current = new Tally();
  private long changes;

  /** The jobs that this requester has stored since the latest count began, by client. */
  private final Map<String, Size> stored = new HashMap<>();

  /** The jobs that this requester has finished since the latest count began, by client. */
  private final Map<String, Size> ended = new HashMap<>();

  private record DeadJobs(Map<WorkType, Long> byType, long changes, long countedAt) {}

  private static final class Tally {
    final Map<String, Size> byClient = new HashMap<>();
    final Map<WorkType, Due> due = new HashMap<>();
    final Map<WorkType, Long> scheduled = new HashMap<>();
    final Map<WorkType, Long> running = new HashMap<>();
    Size total = Size.ZERO;

    Queues.State state(WorkType type, long dead, Instant now) {
      Due waiting = due.getOrDefault(type, new Due(0, now));
      Duration wait = max(Duration.ZERO, Duration.between(waiting.since(), now));
      return new Queues.State(
          waiting.jobs(),
          waiting.jobs() == 0 ? null : wait.truncatedTo(ChronoUnit.MILLIS),
          scheduled.getOrDefault(type, 0L),
          running.getOrDefault(type, 0L),
          dead,
          false,
          null,
          0,
          Queues.Defaults.NONE);
    }

    void add(String client, Size size) {
      byClient.merge(client, size, Size::plus);
      total = total.plus(size);
    }
  }

  public QueueCounts(JobTables tables, Database database) {
    this.tables = tables;
    this.database = database;
  }

  public void start() {
    task.start();
  }

  /**
   * Adjusts the counts for a job that this requester has stored ({@code sign} is 1) or finished
   * ({@code sign} is -1).
   */
  public synchronized void changed(JobSpec job, int sign) {

    Size size = new Size(sign, sign * job.payload().inlineSize());
    current.add(job.client(), size);
    changes++;
    if (job.options().retryOf() != null) {
      deadJobsChanged();
    }
    (sign > 0 ? stored : ended)
        .merge(job.client(), new Size(1, job.payload().inlineSize()), Size::plus);
  }

  private Duration count() {
    synchronized (counting) {
      countTook = recount();
    }
    return PeriodicTask.delayAfter(countTook.toNanos(), MIN_INTERVAL);
  }

  /**
   * Returns the job counts of each work type, without the queue's rules. Blocks on the database.
   */
  public Map<WorkType, Queues.State> byType(Instant now) {
    if (countTook.compareTo(QUICK) < 0) {
      count();
    }
    Map<WorkType, Long> dead = deadJobs();
    synchronized (this) {
      return Stream.of(current.due, current.scheduled, current.running, dead)
          .flatMap(counted -> counted.keySet().stream())
          .distinct()
          .collect(
              Collectors.toMap(
                  type -> type, type -> current.state(type, dead.getOrDefault(type, 0L), now)));
    }
  }

  /**
   * Returns the number of dead jobs by type. A large count is cached until a local change, or for
   * at most a minute so that other requesters' changes are picked up.
   */
  private Map<WorkType, Long> deadJobs() {
    DeadJobs latest = deadJobs;
    long changes = deadChanges.sum();
    if (latest.changes() == changes
        && System.nanoTime() - latest.countedAt() < MAX_DEAD_AGE.toNanos()
        && latest.byType().values().stream().mapToLong(Long::longValue).sum() > FEW_ROWS) {
      return latest.byType();
    }
    Map<WorkType, Long> dead = new HashMap<>();
    RowCallbackHandler add =
        row -> dead.put(new WorkType(row.getString("type")), row.getLong("job_count"));
    database.forEachRow(tables.sql("count_dead"), add);
    deadJobs = new DeadJobs(dead, changes, System.nanoTime());
    return dead;
  }

  /**
   * Invalidates the cached count of dead jobs, after this requester has finished, retried or
   * deleted one.
   */
  public void deadJobsChanged() {
    deadChanges.increment();
  }

  /** Returns the number of jobs that this requester has stored or finished since startup. */
  synchronized long changes() {
    return changes;
  }

  /** Recounts the unfinished jobs, and returns how long that took. */
  private Duration recount() {
    long begin = System.nanoTime();
    synchronized (this) {
      stored.clear();
      ended.clear();
    }
    Tally next = new Tally();
    database.forEachRow(tables.sql("count_unfinished"), (ResultSet row) -> add(row, next));
    synchronized (this) {
      Stream.concat(stored.keySet().stream(), ended.keySet().stream())
          .distinct()
          .forEach(client -> reconcile(client, next));
      current = next;
    }
    return Duration.ofNanos(System.nanoTime() - begin);
  }

  /**
   * Merges a client's incrementally maintained total with a new count. The count may or may not
   * include jobs that were stored or finished while it ran, so it only gives a lower and an upper
   * bound. The total is clamped to these bounds.
   */
  private void reconcile(String client, Tally next) {
    Size counted = next.byClient.getOrDefault(client, Size.ZERO);
    Size least = counted.minus(ended.getOrDefault(client, Size.ZERO));
    Size most = counted.plus(stored.getOrDefault(client, Size.ZERO));
    Size running = size(client);
    Size reconciled =
        new Size(
            Math.clamp(running.jobs(), least.jobs(), most.jobs()),
            Math.clamp(running.bytes(), least.bytes(), most.bytes()));
    next.add(client, reconciled.minus(counted));
  }

  private static void add(ResultSet row, Tally tally) throws SQLException {
    long jobs = row.getLong("job_count");
    WorkType type = new WorkType(row.getString("type"));
    tally.add(row.getString("client"), new Size(jobs, row.getLong("bytes")));
    switch (row.getString("state")) {
      case "DUE" -> tally.due.merge(type, new Due(jobs, Columns.instant(row, "oldest")), Due::plus);
      case "SCHEDULED" -> tally.scheduled.merge(type, jobs, Long::sum);
      default -> tally.running.merge(type, jobs, Long::sum);
    }
  }

  @Override
  public Optional<Wait> waitOf(JobId job) {
    Sql predecessors =
        database
            .sql(
                "SELECT predecessor FROM ${schema}.job_predecessors WHERE job = :job ORDER BY"
                    + " predecessor")
            .with("job", job);
    List<JobId> unfinished = database.list(predecessors, JobTables::id);
    String wait =
        "SELECT waits_for, lane, wake_at FROM ${schema}.jobs WHERE id = :id AND owner IS NULL";
    return database.first(
        database.sql(wait).with("id", job),
        (row, _) ->
            new Wait(
                Reason.valueOf(row.getString("waits_for")),
                row.getLong("lane"),
                Columns.instant(row, "wake_at"),
                unfinished));
  }

  public List<Queues.Ends> endsSince(Instant start, Duration period) {
    return database.list(
        tables.sql("count_recent_ends").with("start", start).with("period", period.toNanos()),
        (row, _) ->
            new Queues.Ends(
                new WorkType(row.getString("type")),
                row.getLong("period_index"),
                row.getBoolean("succeeded"),
                row.getLong("job_count")));
  }

  /** Counts the idempotency keys of each client. Blocks on the database. */
  Map<String, Long> countKeys() {
    Map<String, Long> counted = new HashMap<>();
    RowCallbackHandler add =
        row -> counted.merge(row.getString("client"), row.getLong("key_count"), Long::sum);
    byte[] last = Columns.id(new JobId(new UUID(-1, -1)));
    for (byte[] from = {}; !Arrays.equals(from, last); ) {
      byte[] to =
          database
              .query(tables.sql("end_of_keys").with("after", from), (row, _) -> row.getBytes(1))
              .optional()
              .orElse(last);
      database.forEachRow(tables.sql("count_keys").with("after", from).with("up_to", to), add);
      from = to;
    }
    keys = counted;
    return counted;
  }

  @Override
  public long keys(String client) {
    return keys.getOrDefault(client, 0L);
  }

  /**
   * Counts evicted jobs that were neither released nor blank. If such a job was cancelled, its
   * children had results.
   */
  void deletedEarly(JobStatus outcome, long jobs) {
    boolean hadResults = outcome == JobStatus.SUCCEEDED || outcome == JobStatus.CANCELLED;
    (hadResults ? resultsDeletedEarly : deadDeletedEarly).add(jobs);
  }

  @Override
  public long resultsDeletedEarly() {
    return resultsDeletedEarly.sum();
  }

  @Override
  public long deadJobsDeletedEarly() {
    return deadDeletedEarly.sum();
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
    return current.scheduled.values().stream().mapToLong(Long::longValue).sum();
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
