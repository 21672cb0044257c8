package io.grapevine.storage.maintenance;

import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.coordination.queue.StoredQueue;
import io.grapevine.coordination.queue.StoredQueue.Size;
import io.grapevine.files.DiskSpace;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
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
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.springframework.jdbc.core.RowMapper;

/**
 * Deletes finished jobs that exceed the age, count or size limits. It uses small transactions, so
 * that other writes are not delayed for long. Requesters that share a database each apply their own
 * limits to all jobs.
 *
 * <p>A {@linkplain ResultsQuota protected} job is deleted only for its age. The count and size
 * limits neither count it nor evict it.
 *
 * <p>Successful and dead jobs have separate limits, because users need to inspect dead jobs, and a
 * stream of successes must not evict them. When a limit is exceeded, the oldest jobs of the largest
 * <em>account</em> are deleted first. An account is the set of one client's jobs with the same
 * outcome. One client therefore cannot evict other clients' results, and many cancellations cannot
 * evict a few failures.
 *
 * <p>Only bytes stored in rows count here, so files never cause a job to be deleted; see {@link
 * FileRetention}. Before any successful job is deleted because of the size limit, the large
 * payloads of successful jobs are dropped, since clients mostly need the result. That includes the
 * payloads of protected jobs. These payloads are also dropped when SQLite's disk is nearly full,
 * and successful jobs that their clients have released are then deleted entirely.
 *
 * <p>A tree counts as one job with the total size of all its jobs, and its children are deleted
 * after its root. So does a series of retries, which has the age of its latest job, and its latest
 * outcome other than {@code CANCELLED}. A series is retained while a callback is pending, and until
 * the jobs that wait for it have been updated. An idempotency key is retained for a day, even if
 * its job is deleted earlier.
 *
 * <p>Counting scans all unprotected jobs, so a large store is recounted only after it has grown by
 * 1%. The cost is thus proportional to the rate of change, and the limits may be exceeded by that
 * margin.
 */
public final class Retention implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Retention.class);

  private static final Duration INTERVAL = Duration.ofSeconds(30);

  /**
   * A temporary store is cleaned more often, since its file may be on a tmpfs, where it uses
   * memory.
   */
  private static final Duration TEMPORARY_INTERVAL = Duration.ofSeconds(2);

  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(60);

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
  private boolean hasProtected;

  /** The jobs that finished after this time may be protected, and were counted as such. */
  private long protectedSince = Long.MAX_VALUE;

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

  /**
   * Adds the size of a job that this requester has finished to the growth estimate. Does not block.
   */
  void recordGrowth(long bytes) {
    grownBytes.add(bytes);
  }

  private boolean isCountDue() {
    long changes = counts.changes() - changesAtCount;
    Duration age = Duration.between(countedAt, clock.instant()).abs();
    // A job that finished after the last count may belong to an account that was not counted.
    boolean mayHaveExpired =
        changes > 0
            && (age.compareTo(config.keptFor()) > 0 || age.compareTo(config.deadKeptFor()) > 0);
    // The number of unprotected jobs also grows while the store is idle.
    boolean mayHaveLostProtection =
        hasProtected && age.compareTo(config.keptAtLeast().dividedBy(GROWTH_DIVISOR)) > 0;
    return countedRows <= QueueCounts.FEW_ROWS
        || changes > countedRows / GROWTH_DIVISOR
        || grownBytes.sum() > config.maxKeptBytes() / GROWTH_DIVISOR
        || isDiskShort()
        || mayHaveExpired
        || mayHaveLostProtection
        || age.compareTo(MAX_COUNT_AGE) > 0;
  }

  private void deleteOld(Account account) {
    Duration keptFor = account.outcome.isDead() ? config.deadKeptFor() : config.keptFor();
    long before = Columns.nanos(clock.instant().minus(keptFor));
    boolean mayHaveMore = true;
    while (mayHaveMore && !task.isClosed()) {
      mayHaveMore = !deleteOldest(account, before, before, EVERYTHING).isEmpty();
    }
  }

  private void deleteReleased() {
    Sql oldest = sql("oldest_released").with("limit", JOBS_PER_WRITE);
    boolean mayHaveMore = true;
    while (mayHaveMore && isDiskShort() && !task.isClosed()) {
      mayHaveMore = delete(finished(oldest)).size() == JOBS_PER_WRITE;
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
        successes.stream().mapToLong(it -> it.size.bytes()).sum()
            + protectedPayloadBytes()
            - config.maxKeptBytes();
    Map<String, Long> freed = new HashMap<>();
    long left = successes.isEmpty() ? 0 : Math.max(shortage, surplus);
    while (left > 0 && !task.isClosed()) {
      long chunk = Math.min(left, BYTES_PER_WRITE);
      long since = protectedSince;
      List<Payload> dropped = call(batch -> dropOldest(batch, chunk, since));
      dropped.stream()
          .filter(it -> !it.isOfProtectedJob())
          .forEach(it -> freed.merge(it.client(), it.bytes(), Long::sum));
      left = dropped.isEmpty() ? 0 : left - dropped.stream().mapToLong(Payload::bytes).sum();
    }
    successes.forEach(
        it -> it.size = it.size.minus(new Size(0, freed.getOrDefault(it.client, 0L))));
  }

  private long protectedPayloadBytes() {
    Sql sum = sql("count_protected_payloads").with("protected_since", protectedSince);
    return hasProtected ? database.query(sum, (row, _) -> row.getLong(1)).single() : 0;
  }

  /**
   * Drops the oldest payloads until {@code bytes} bytes have been freed, and returns the dropped
   * payloads.
   */
  private List<Payload> dropOldest(WriteBatch batch, long bytes, long protectedSince)
      throws SQLException {
    List<Payload> oldest =
        batch.query(
            sql("next_payloads")
                .with("protected_since", protectedSince)
                .with("limit", JOBS_PER_WRITE),
            (row, _) ->
                new Payload(
                    Columns.job(row, "id"),
                    row.getString("client"),
                    row.getLong("payload_size"),
                    row.getBoolean("is_protected")));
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
    Map<Account, Long> unreleased = new LinkedHashMap<>();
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
      List<Finished> deleted = deleteOldest(account, protectedSince, Long.MAX_VALUE, surplus);
      kept = kept.minus(sizeOf(deleted));
      long lost = deleted.stream().filter(it -> !it.isUnprotected()).count();
      if (lost > 0) {
        counts.deletedEarly(account.outcome, lost);
        unreleased.merge(account, lost, Long::sum);
      }
      if (deleted.isEmpty()) {
        accounts.remove(account);
      }
    }
    unreleased.forEach(this::logEviction);
  }

  private void logEviction(Account account, long jobs) {
    // A temporary store is expected to forget, and evicts every few seconds.
    LOG.atLevel(database.isDurable() ? Level.WARN : Level.DEBUG)
        .log(
            "Deleted the {} oldest unreleased {} jobs of the client {}, because finished jobs"
                + " exceed grapevine.storage.max-kept or max-kept-size. Raise those limits, or"
                + " lower {}.",
            jobs,
            account.outcome,
            account.client,
            account.outcome.isDead() ? "dead-kept-for" : "kept-for");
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
    hasProtected = false;
    protectedSince = config.protectedSince(clock.instant());
    Map<List<String>, Account> accounts = new LinkedHashMap<>();
    List<Sum> chunk = List.of(new Sum("", "", "", false, 0, 0, Size.ZERO, 0));
    for (long rows = ROWS_PER_COUNT; rows == ROWS_PER_COUNT; countedRows += rows) {
      chunk = chunkAfter(chunk.getLast());
      rows = chunk.stream().mapToLong(Sum::rows).sum();
      for (Sum sum : chunk) {
        hasProtected |= endsProtected(sum);
        if (sum.oldest() != Long.MAX_VALUE) {
          accounts
              .computeIfAbsent(List.of(sum.countedAs(), sum.client()), _ -> new Account(sum))
              .add(sum);
        }
      }
    }
    counted = List.copyOf(accounts.values());
    return counted;
  }

  /**
   * Reads the next chunk. It skips the rest of an account's protected jobs, which may be millions.
   */
  private List<Sum> chunkAfter(Sum last) {
    return database.list(
        sql("count_finished")
            .with("protected_since", protectedSince)
            .with("last_outcome", last.outcome())
            .with("last_client", last.client())
            .with("last_unprotected", last.isUnprotected())
            .with("last_finished_at", endsProtected(last) ? Long.MAX_VALUE : last.latest())
            .with("limit", ROWS_PER_COUNT),
        Sum::of);
  }

  private boolean endsProtected(Sum sum) {
    return !sum.isUnprotected() && sum.latest() > protectedSince;
  }

  /**
   * Deletes an account's oldest finished jobs and batches, and returns them.
   *
   * @param resultsBefore the time before which a job with an unreleased result must have finished
   * @param othersBefore the time before which a released or blank job must have finished
   * @param surplus the number of jobs and bytes to free; deletion stops once both are reached
   */
  private List<Finished> deleteOldest(
      Account account, long resultsBefore, long othersBefore, Size surplus) {
    List<Finished> oldest = new ArrayList<>(oldest(account, false, resultsBefore));
    oldest.addAll(oldest(account, true, othersBefore));
    oldest.sort(Comparator.comparingLong(Finished::at));
    List<Finished> jobs = covering(surplus, oldest.stream().limit(JOBS_PER_WRITE).toList());
    List<Finished> deleted = delete(jobs);
    jobs.forEach(job -> account.oldest.put(job.isUnprotected(), job.at()));
    account.size = account.size.minus(sizeOf(deleted));
    return deleted;
  }

  /**
   * Returns the oldest of an account's jobs that have the given value in the column {@code
   * unprotected}.
   */
  private List<Finished> oldest(Account account, boolean isUnprotected, long before) {
    long oldest = account.oldest.getOrDefault(isUnprotected, Long.MAX_VALUE);
    return oldest >= before
        ? List.of()
        : finished(
            sql("oldest_finished")
                .with("outcome", account.outcome)
                .with("client", account.client)
                .with("unprotected", isUnprotected)
                .with("oldest", oldest)
                .with("before", before)
                .with("limit", JOBS_PER_WRITE));
  }

  private static Size sizeOf(List<Finished> jobs) {
    return new Size(jobs.size(), jobs.stream().mapToLong(Finished::bytes).sum());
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
                Columns.job(row, "id"),
                row.getLong("content_size"),
                row.getLong("finished_at"),
                row.getInt("unprotected") == 1);
    return call(batch -> batch.query(query, mapper));
  }

  /**
   * Deletes jobs with their series, except those whose rows are locked, and returns the deleted
   * ones.
   */
  private List<Finished> delete(List<Finished> jobs) {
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
    return jobs.stream().filter(job -> gone.contains(job.id())).toList();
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
      boolean isUnprotected,
      long rows,
      long latest,
      Size size,
      long oldest) {
    static Sum of(ResultSet row, int number) throws SQLException {
      return new Sum(
          row.getString("outcome"),
          row.getString("counted_as"),
          row.getString("client"),
          row.getInt("unprotected") == 1,
          row.getLong("row_count"),
          row.getLong("latest"),
          new Size(row.getLong("job_count"), row.getLong("bytes")),
          row.getObject("oldest") == null ? Long.MAX_VALUE : row.getLong("oldest"));
    }
  }

  private record Finished(JobId id, long bytes, long at, boolean isUnprotected) {}

  private record Payload(JobId job, String client, long bytes, boolean isOfProtectedJob) {}

  /** The finished jobs of one client with one outcome. */
  private static final class Account {
    final String client;
    final JobStatus outcome;
    Size size = Size.ZERO;

    /**
     * For each value of the column {@code unprotected}, a lower bound on the finish time of this
     * account's deletable jobs, so that the next query can skip older rows.
     */
    final Map<Boolean, Long> oldest = new HashMap<>();

    Account(Sum first) {
      this.client = first.client();
      this.outcome = JobStatus.valueOf(first.countedAs());
    }

    void add(Sum sum) {
      size = size.plus(sum.size());
      oldest.merge(sum.isUnprotected(), sum.oldest(), Math::min);
    }
  }
}
