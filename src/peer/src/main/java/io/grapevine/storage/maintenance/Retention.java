package io.grapevine.storage.maintenance;

import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.coordination.queue.StoredQueue;
import io.grapevine.coordination.queue.StoredQueue.Size;
import io.grapevine.files.DiskSpace;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.data.Bytes;
import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.rows.JobDeletions;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Dialect;
import io.grapevine.storage.sql.GroupWriter;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.StoreFailures;
import io.grapevine.storage.sql.Write;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.springframework.jdbc.core.RowMapper;

/**
 * Deletes finished jobs that exceed the age, count or size limits. It uses small transactions, so
 * that other writes are not delayed for long. Requesters that share a database each apply their own
 * limits to all jobs.
 *
 * <p>Successful and dead jobs have separate limits, because users need to inspect dead jobs, and a
 * stream of successes must not evict them. When a limit is exceeded, the oldest jobs of the largest
 * <em>account</em> are deleted first. An account is the set of one client's jobs with the same
 * outcome. One client therefore cannot evict other clients' results, and many cancellations cannot
 * evict a few failures.
 *
 * <p>Only bytes stored in rows count here, so files never cause a job to be deleted; see {@link
 * FileRetention}. Before any successful job is deleted because of the size limit, the large
 * payloads of successful jobs are dropped, since clients mostly need the result. These payloads are
 * also dropped when SQLite's disk is nearly full, and successful jobs that their clients have
 * released are then deleted entirely.
 *
 * <p>A tree counts as one job with the total size of all its jobs, and its children are deleted
 * after its root. So does a series of retries, which has the age of its latest job, and its latest
 * outcome other than {@code CANCELLED}. A series is retained while a callback is pending, and until
 * the jobs that wait for it have been updated. An idempotency key is retained for a day, even if
 * its job is deleted earlier.
 *
 * <p>Counting scans an entire index, so a large store is recounted only after it has grown by 1%.
 * The cost is thus proportional to the rate of change, and the limits may be exceeded by that
 * margin.
 */
public final class Retention implements AutoCloseable {

  private static final Duration INTERVAL = Duration.ofSeconds(30);

  /**
   * A temporary store is cleaned more often, since its file may be on a tmpfs, where it uses
   * memory.
   */
  private static final Duration TEMPORARY_INTERVAL = Duration.ofSeconds(2);

  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(60);

  /**
   * The minimum retention of a large tree. Its rows may exceed the whole byte limit, and its client
   * still needs time to read them.
   */
  private static final Duration MIN_LARGE_KEPT = Duration.ofMinutes(10);

  /** Maximum number of rows that one statement counts. */
  private static final int ROWS_PER_COUNT = 50_000;

  /**
   * A large store is recounted after it has grown by {@code 1 / GROWTH_DIVISOR}, or after {@link
   * #MAX_COUNT_AGE}.
   */
  private static final int GROWTH_DIVISOR = 100;

  private static final Duration MAX_COUNT_AGE = Duration.ofHours(1);

  private static final Duration KEYS_KEPT = Duration.ofHours(24);

  /**
   * The minimum retention of idempotency keys, even if their client has more than {@link
   * StoredQueue#MAX_KEYS}.
   */
  private static final Duration MIN_KEYS_KEPT = Duration.ofHours(1);

  private static final int KEYS_PER_WRITE = 1_000;
  private static final Size EVERYTHING = new Size(Long.MAX_VALUE, Long.MAX_VALUE);

  /** Maximum number of jobs that one query selects for deletion. */
  private static final int JOBS_PER_WRITE = 250;

  /** The approximate number of payload bytes dropped per transaction. */
  private static final long BYTES_PER_WRITE = 8 << 20;

  /** The number of free pages that the SQLite file keeps for new jobs instead of shrinking. */
  private static final int FREE_PAGES_KEPT = 2_500;

  private static final int PAGES_PER_WRITE = 500;

  private final Database database;
  private final JobTables tables;
  private final QueueCounts counts;

  private final JobStoreConfig config;
  private final InstantSource clock;
  private final Consumer<JobId> listener;
  private final PeriodicTask task;

  /**
   * The approximate row size in bytes of the jobs that this requester has finished since the latest
   * count.
   */
  private final LongAdder grownBytes = new LongAdder();

  // These fields describe the latest count, and are guarded by this.
  private List<Account> counted = List.of();
  private long countedRows;
  private long changesAtCount;
  private Instant countedAt = Instant.EPOCH;

  /**
   * @param listener a callback that is called for each deleted job
   */
  public Retention(
      Database database,
      JobTables tables,
      QueueCounts counts,
      JobStoreConfig config,
      InstantSource clock,
      Consumer<JobId> listener) {
    this.database = database;

    this.tables = tables;
    this.counts = counts;
    this.config = config;
    this.clock = clock;
    this.listener = listener;
    this.task =
        PeriodicTask.every(
            database.isDurable() ? INTERVAL : TEMPORARY_INTERVAL,
            "store-retention",
            () -> StoreFailures.run(this::apply));
  }

  public void start() {
    task.start();
  }

  /** Runs one retention pass, which deletes the jobs that exceed the limits. */
  public synchronized void apply() {
    if (!isCountDue()) {
      counted.forEach(this::deleteOld);
      shrinkFile();
      return;
    }
    deleteReleased();
    List<Account> accounts = count();
    accounts.forEach(this::deleteOld);
    List<Account> successes =
        accounts.stream().filter(account -> !account.outcome.isDead()).toList();
    dropPayloads(successes);
    deleteSurplus(successes);
    deleteSurplus(accounts.stream().filter(account -> account.outcome.isDead()).toList());
    Map<String, Long> keys = counts.countKeys();
    countedRows += keys.values().stream().mapToLong(Long::longValue).sum();
    keys.forEach(this::deleteOldKeys);
    shrinkFile();
    countedAt = clock.instant();
  }

  /** Adds a job that this requester has finished to the growth estimate. Does not block. */
  public void recordGrowth(Job job) {
    long result =
        Optional.ofNullable(job.outcome())
            .map(Outcome::receipt)
            .map(it -> it.usage().resultSize())
            .orElse(0L);
    grownBytes.add(job.spec().payload().inlineSize() + Math.min(result, Bytes.MAX_PIECE));
  }

  private boolean isCountDue() {
    long changes = counts.changes() - changesAtCount;
    Duration age = Duration.between(countedAt, clock.instant()).abs();
    // A job that finished after the last count may belong to an account that was not counted.
    boolean mayHaveExpired =
        changes > 0
            && (age.compareTo(config.keptFor()) > 0 || age.compareTo(config.deadKeptFor()) > 0);
    return countedRows <= QueueCounts.FEW_ROWS
        || changes > countedRows / GROWTH_DIVISOR
        || grownBytes.sum() > config.maxKeptBytes() / GROWTH_DIVISOR
        || isDiskShort()
        || mayHaveExpired
        || age.compareTo(MAX_COUNT_AGE) > 0;
  }

  /**
   * Returns the total size of a client's large, recently finished jobs that cannot be deleted yet.
   */
  public long protectedBytesOf(String client) {
    return database
        .query(
            sql("spared_bytes")
                .with("client", client)
                .with("spared_since", sparedSince())
                .with("max_small_size", Bytes.MAX_ARRAY),
            (row, _) -> row.getLong(1))
        .single();
  }

  private long sparedSince() {
    return Columns.nanos(clock.instant().minus(MIN_LARGE_KEPT));
  }

  private void deleteOld(Account account) {
    Duration keptFor = account.outcome.isDead() ? config.deadKeptFor() : config.keptFor();
    long before = Columns.nanos(clock.instant().minus(keptFor));
    boolean mayHaveMore = account.oldest < before;
    while (mayHaveMore && !task.isClosed()) {
      mayHaveMore = deleteOldest(account, Long.MAX_VALUE, before, EVERYTHING).jobs() > 0;
    }
  }

  private void deleteReleased() {
    Sql oldest = sql("oldest_released").with("limit", JOBS_PER_WRITE);
    boolean mayHaveMore = true;
    while (mayHaveMore && isDiskShort() && !task.isClosed()) {
      mayHaveMore = delete(finished(oldest)).jobs() == JOBS_PER_WRITE;
    }
  }

  private boolean isDiskShort() {
    DiskSpace disk = database.diskSpace();
    return disk.forNewJobs() < disk.reserve();
  }

  private void dropPayloads(List<Account> successes) {
    DiskSpace disk = database.diskSpace();
    long shortage = disk.reserve() - disk.forNewJobs();
    long surplus =
        successes.stream().mapToLong(it -> it.size.bytes()).sum() - config.maxKeptBytes();
    long sparedSince = shortage > 0 ? Long.MAX_VALUE : sparedSince();
    Map<String, Long> freed = new HashMap<>();
    long left = successes.isEmpty() ? 0 : Math.max(shortage, surplus);
    while (left > 0 && !task.isClosed()) {
      long chunk = Math.min(left, BYTES_PER_WRITE);
      List<Payload> dropped = call(batch -> dropOldest(batch, chunk, sparedSince));
      dropped.forEach(it -> freed.merge(it.client(), it.bytes(), Long::sum));
      left = dropped.isEmpty() ? 0 : left - dropped.stream().mapToLong(Payload::bytes).sum();
    }
    successes.forEach(
        it -> it.size = it.size.minus(new Size(0, freed.getOrDefault(it.client, 0L))));
  }

  /**
   * Drops the oldest payloads until {@code bytes} bytes have been freed, and returns the dropped
   * payloads.
   */
  private List<Payload> dropOldest(WriteBatch batch, long bytes, long sparedSince)
      throws SQLException {
    List<Payload> oldest =
        batch.query(
            sql("next_payloads")
                .with("max_small_size", Bytes.MAX_ARRAY)
                .with("spared_since", sparedSince)
                .with("limit", JOBS_PER_WRITE),
            (row, _) ->
                new Payload(
                    Columns.job(row, "id"), row.getString("client"), row.getLong("payload_size")));
    int count = 0;
    for (long sum = 0; sum < bytes && count < oldest.size(); count++) {
      sum += oldest.get(count).bytes();
    }
    List<JobId> ids = oldest.stream().limit(count).map(Payload::job).toList();
    batch.execute(sql("drop_payloads").with("payload", new byte[0]).with("jobs", ids));
    batch.execute(sql("discount_payloads").with("ids", ids));
    return oldest.subList(0, count);
  }

  private void deleteSurplus(List<Account> group) {
    List<Account> accounts = new ArrayList<>(group);
    Size kept = accounts.stream().map(account -> account.size).reduce(Size.ZERO, Size::plus);
    while ((kept.jobs() > config.maxKept() || kept.bytes() > config.maxKeptBytes())
        && !accounts.isEmpty()
        && !task.isClosed()) {
      ToLongFunction<Size> measure = kept.jobs() > config.maxKept() ? Size::jobs : Size::bytes;
      Account account =
          Collections.max(accounts, Comparator.comparingLong(one -> measure.applyAsLong(one.size)));
      // Delete only a fraction of the account's bytes at a time, because another account may be
      // nearly as large.
      Size surplus =
          new Size(
              kept.jobs() - config.maxKept(),
              Math.min(kept.bytes() - config.maxKeptBytes(), account.size.bytes() / 8));
      Size deleted = deleteOldest(account, sparedSince(), Long.MAX_VALUE, surplus);
      kept = kept.minus(deleted);
      if (account.outcome.isDead() && account.outcome != JobStatus.CANCELLED) {
        counts.deletedEarly(deleted.jobs());
      }
      if (deleted.jobs() == 0) {
        accounts.remove(account);
      }
    }
  }

  /**
   * Deletes a client's idempotency keys that are too old or exceed its limit. {@code keys} is the
   * client's current number of keys.
   */
  public void deleteOldKeys(String client, long keys) {
    long left = keys - deleteKeys(client, KEYS_KEPT, keys);
    var _ = deleteKeys(client, MIN_KEYS_KEPT, left - StoredQueue.MAX_KEYS);
  }

  /**
   * Deletes up to {@code wanted} of the oldest idempotency keys of deleted jobs, and returns the
   * number deleted.
   */
  private long deleteKeys(String client, Duration minAge, long wanted) {
    Instant before = clock.instant().minus(minAge);
    Sql any = sql("has_old_keys").with("client", client).with("before", before);
    long deleted = 0;
    while (deleted < wanted
        && !task.isClosed()
        && !database.query(any, (_, _) -> true).list().isEmpty()) {
      long limit = Math.min(wanted - deleted, KEYS_PER_WRITE);
      Sql delete = sql("delete_old_keys").with("client", client).with("before", before);
      deleted += call(batch -> batch.execute(delete.with("limit", limit)));
    }
    return deleted;
  }

  /**
   * Computes the size of each account, in chunks. Jobs that finished at the same instant as a
   * chunk's last job may be missed, but the only consequence is that a few extra jobs are retained.
   */
  private List<Account> count() {
    countedAt = Instant.EPOCH; // If this pass fails, the next one counts again.
    countedRows = 0;
    changesAtCount = counts.changes();
    grownBytes.reset();
    Map<List<String>, Account> accounts = new LinkedHashMap<>();
    List<Sum> chunk = List.of(new Sum("", "", "", 0, 0, Size.ZERO, 0));
    for (long rows = ROWS_PER_COUNT; rows == ROWS_PER_COUNT; countedRows += rows) {
      Sum last = chunk.getLast();
      chunk =
          database
              .query(
                  sql("count_finished")
                      .with("max_small_size", Bytes.MAX_ARRAY)
                      .with("spared_since", sparedSince())
                      .with("last_outcome", last.outcome())
                      .with("last_client", last.client())
                      .with("last_finished_at", last.latest())
                      .with("limit", ROWS_PER_COUNT),
                  Sum::of)
              .list();
      rows = chunk.stream().mapToLong(Sum::rows).sum();
      for (Sum sum : chunk) {
        if (sum.oldest() != Long.MAX_VALUE) {
          Account account =
              accounts.computeIfAbsent(
                  List.of(sum.countedAs(), sum.client()), _ -> new Account(sum));
          account.size = account.size.plus(sum.size());
          account.oldest = Math.min(account.oldest, sum.oldest());
        }
      }
    }
    counted = List.copyOf(accounts.values());
    return counted;
  }

  /**
   * Deletes an account's oldest finished jobs and batches.
   *
   * @param sparedSince the finish time after which large jobs are exempt
   * @param before the time before which a job must have finished to be deleted
   * @param surplus the number of jobs and bytes to free; deletion stops once both are reached
   */
  private Size deleteOldest(Account account, long sparedSince, long before, Size surplus) {
    List<Finished> oldest =
        finished(
            sql("oldest_finished")
                .with("outcome", account.outcome)
                .with("client", account.client)
                .with("oldest", account.oldest)
                .with("before", before)
                .with("max_small_size", Bytes.MAX_ARRAY)
                .with("spared_since", sparedSince)
                .with("limit", JOBS_PER_WRITE));
    List<Finished> jobs = covering(surplus, oldest);
    if (jobs.isEmpty()) {
      return Size.ZERO;
    }
    Size deleted = delete(jobs);
    account.oldest = jobs.getLast().at();
    account.size = account.size.minus(deleted);
    return deleted;
  }

  /** Returns the shortest prefix of the jobs that covers the surplus, or all jobs if none does. */
  private static List<Finished> covering(Size surplus, List<Finished> jobs) {
    long bytes = 0;
    for (int count = 1; count <= jobs.size(); count++) {
      Finished last = jobs.get(count - 1);
      bytes += last.bytes();
      if (count >= surplus.jobs() && bytes >= surplus.bytes()) {
        return jobs.subList(0, count);
      }
    }
    return jobs;
  }

  /**
   * Runs a query for finished jobs on the writer, whose planner settings keep PostgreSQL from
   * sorting an entire account for each batch.
   */
  private List<Finished> finished(Sql query) {
    RowMapper<Finished> mapper =
        (row, _) ->
            new Finished(
                Columns.job(row, "id"), row.getLong("content_size"), row.getLong("finished_at"));
    return call(batch -> batch.query(query, mapper));
  }

  /** Deletes jobs with their series, except those whose rows are locked. */
  private Size delete(List<Finished> jobs) {
    List<JobId> ids = jobs.stream().map(Finished::id).toList();
    Set<JobId> gone = new LinkedHashSet<>();
    for (List<JobId> left = ids; !left.isEmpty() && !task.isClosed(); ) {
      List<JobId> next = left;
      JobDeletions.Deletion step =
          call(batch -> new JobDeletions(tables).deleteSeries(batch, next));
      gone.addAll(step.deleted());
      left = step.left();
    }
    gone.forEach(listener);
    List<Finished> deleted = jobs.stream().filter(job -> gone.contains(job.id())).toList();
    return new Size(deleted.size(), deleted.stream().mapToLong(Finished::bytes).sum());
  }

  private void shrinkFile() {
    if (database.dialect() != Dialect.SQLITE) {
      return;
    }
    long before = Long.MAX_VALUE;
    long free = freePages();
    while (free > FREE_PAGES_KEPT && free < before && !task.isClosed()) {
      write(
          batch -> {
            try (var statement = batch.connection().createStatement()) {
              // This needs executeUpdate(), because execute() frees only one page.
              statement.executeUpdate("PRAGMA incremental_vacuum(" + PAGES_PER_WRITE + ")");
            }
          });
      before = free;
      free = freePages();
    }
  }

  private long freePages() {
    return database
        .query(database.sql("PRAGMA freelist_count"), (row, number) -> row.getLong(1))
        .single();
  }

  private Sql sql(String name) {
    return tables.sql(name);
  }

  private <T> T call(GroupWriter.Call<T> call) {
    return StoreFailures.await(database.writer().call(call), WRITE_TIMEOUT);
  }

  private void write(Write write) {
    StoreFailures.await(database.writer().submit(write), WRITE_TIMEOUT);
  }

  @Override
  public void close() {
    task.close();
  }

  /**
   * One account's totals within one chunk of the count. {@code oldest} is {@link Long#MAX_VALUE} if
   * the chunk has no deletable root job. {@code countedAs} differs from {@code outcome} for a
   * cancelled retry.
   */
  private record Sum(
      String outcome,
      String countedAs,
      String client,
      long rows,
      long latest,
      Size size,
      long oldest) {
    static Sum of(ResultSet row, int number) throws SQLException {
      return new Sum(
          row.getString("outcome"),
          row.getString("counted_as"),
          row.getString("client"),
          row.getLong("row_count"),
          row.getLong("latest"),
          new Size(row.getLong("job_count"), row.getLong("bytes")),
          row.getObject("oldest") == null ? Long.MAX_VALUE : row.getLong("oldest"));
    }
  }

  private record Finished(JobId id, long bytes, long at) {}

  private record Payload(JobId job, String client, long bytes) {}

  /** The finished jobs of one client with one outcome. */
  private static final class Account {
    final String client;
    final JobStatus outcome;
    Size size = Size.ZERO;

    /**
     * A lower bound on the finish time of this account's deletable jobs, so that the next query can
     * skip older rows.
     */
    long oldest;

    Account(Sum first) {
      this.client = first.client();
      this.outcome = JobStatus.valueOf(first.countedAs());
      this.oldest = first.oldest();
    }
  }
}
