package io.grapevine.storage.jobs;

import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.job.JobId;
import io.grapevine.job.data.Bytes;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Dialect;
import io.grapevine.storage.sql.Write;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.springframework.jdbc.core.simple.JdbcClient;

/**
 * Deletes finished jobs that are too old or too many, a few in each transaction, so that other
 * writes do not wait long. The shares of a batch count as jobs, but are deleted only with their
 * batch, since its results are read from them. A job stays as long as its callback is pending, and
 * until the jobs that wait for it have been updated. Above a limit, the oldest jobs of the client
 * with the largest usage are deleted first, so that one client cannot push out the results of the
 * others. Requesters that share a database each apply their own limits to all jobs.
 */
final class Retention implements AutoCloseable {

  private static final Duration INTERVAL = Duration.ofSeconds(30);

  /** A store in memory is cleaned more often, since it has much less room than a disk. */
  private static final Duration INTERVAL_IN_MEMORY = Duration.ofSeconds(2);

  private static final Duration WRITE_LIMIT = Duration.ofSeconds(60);

  /**
   * The minimum retention of a large job. A single result may exceed the whole byte limit, and its
   * client still needs time to read it.
   */
  private static final Duration LARGE_KEPT_MIN = Duration.ofMinutes(10);

  /**
   * The SQL condition that excludes exempt jobs, which are neither deleted nor counted against the
   * limits.
   */
  private static final String NOT_SPARED =
      "(content_size <= "
          + Bytes.ARRAY_MAX
          + " OR finished_at < ?) AND awaited IS NULL AND coalesce(batch, id) NOT IN "
          + SqlCallbackStore.PENDING_JOBS;

  /** Jobs that are deleted in one transaction. */
  private static final int JOBS_PER_WRITE = 100;

  /** The number of free pages that the SQLite file keeps for new jobs instead of shrinking. */
  private static final int FREE_PAGES_KEPT = 2_500;

  private static final int PAGES_PER_WRITE = 500;

  private final Database database;
  private final JdbcClient reads;
  private final JournalConfig config;
  private final InstantSource clock;
  private final Consumer<JobId> listener;
  private final PeriodicTask task;

  /**
   * @param listener called for each deleted job
   */
  Retention(
      Database database, JournalConfig config, InstantSource clock, Consumer<JobId> listener) {
    this.database = database;
    this.reads = database.reads();
    this.config = config;
    this.clock = clock;
    this.listener = listener;
    this.task =
        PeriodicTask.every(
            database.isDurable() ? INTERVAL : INTERVAL_IN_MEMORY,
            "store-retention",
            () -> JournalFailures.run(this::apply));
  }

  void start() {
    task.start();
  }

  /** Deletes the jobs above the limits now. */
  void apply() {
    long oldest = Columns.nanos(clock.instant().minus(config.keptFor()));
    Size deleted;
    do {
      deleted = deleteWhole(oldest("finished_at < ?", Long.MAX_VALUE, oldest, JOBS_PER_WRITE));
    } while (deleted.jobs() > 0 && !task.isClosed());
    deleteSurplus();
    database.contents().deleteUnused(() -> !task.isClosed());
    shrinkFile();
  }

  /** The bytes of a client's unfinished jobs, and of the large ones that have just finished. */
  long bytesHeldBy(String client) {
    String sum = "(SELECT coalesce(sum(content_size), 0) FROM jobs WHERE client = ? AND ";
    return reads
        .sql(
            "SELECT "
                + sum
                + "outcome IS NULL) + "
                + sum
                + "outcome IS NOT NULL AND finished_at >= ? AND content_size > ?)")
        .params(client, client, sparedSince(), Bytes.ARRAY_MAX)
        .query((row, number) -> row.getLong(1))
        .single();
  }

  private long sparedSince() {
    return Columns.nanos(clock.instant().minus(LARGE_KEPT_MIN));
  }

  private void deleteSurplus() {
    long spared = sparedSince();
    List<Account> accounts = accounts(spared);
    Size kept = accounts.stream().map(account -> account.size).reduce(new Size(0, 0), Size::plus);
    while ((kept.jobs() > config.keptMax() || kept.bytes() > config.keptBytesMax())
        && !accounts.isEmpty()
        && !task.isClosed()) {
      ToLongFunction<Size> measure = kept.jobs() > config.keptMax() ? Size::jobs : Size::bytes;
      Account account =
          Collections.max(accounts, Comparator.comparingLong(one -> measure.applyAsLong(one.size)));
      long most = Math.clamp(kept.jobs() - config.keptMax(), 1, JOBS_PER_WRITE);
      List<Finished> jobs =
          oldest("client = ? AND finished_at >= ?", spared, account.client, account.oldest, most);
      if (jobs.isEmpty()) {
        accounts.remove(account);
      } else {
        Size deleted = deleteWhole(jobs);
        account.oldest = jobs.getLast().at();
        account.size = account.size.minus(deleted);
        kept = kept.minus(deleted);
      }
    }
  }

  /** The jobs of each client that count towards the limits. */
  private List<Account> accounts(long spared) {
    return new ArrayList<>(
        reads
            .sql(
                "SELECT client, count(*), coalesce(sum(content_size), 0) FROM jobs WHERE "
                    + NOT_SPARED
                    + " AND outcome IS NOT NULL AND (batch IS NULL OR batch IN"
                    + " (SELECT id FROM jobs WHERE outcome IS NOT NULL)) GROUP BY client")
            .param(spared)
            .query(
                (row, number) ->
                    new Account(row.getString(1), new Size(row.getLong(2), row.getLong(3))))
            .list());
  }

  /**
   * The jobs and batches that finished first among those that meet a condition.
   *
   * @param values the SQL parameters: the time since which large jobs are exempt, the condition's
   *     own values, and the row limit
   */
  private List<Finished> oldest(String condition, Object... values) {
    return finished(
        NOT_SPARED
            + " AND "
            + condition
            + " AND (batch IS NULL OR batch = id) ORDER BY finished_at LIMIT ?",
        values);
  }

  /** Deletes jobs, and batches with their shares. */
  private Size deleteWhole(List<Finished> oldest) {
    Size deleted = new Size(0, 0);
    for (Finished job : oldest) {
      if (job.isBatch()) {
        // Delete the batch after its shares, so that an interrupted deletion is completed later.
        deleted = deleted.plus(deleteShares(job.id()));
      }
    }
    return task.isClosed() ? deleted : deleted.plus(delete(oldest));
  }

  private Size deleteShares(JobId batch) {
    byte[] id = Columns.id(batch);
    Size deleted = new Size(0, 0);
    List<Finished> shares;
    do {
      shares = finished("batch = ? AND id <> ? LIMIT ?", id, id, JOBS_PER_WRITE);
      deleted = deleted.plus(delete(shares));
    } while (shares.size() == JOBS_PER_WRITE && !task.isClosed());
    return deleted;
  }

  private List<Finished> finished(String condition, Object... values) {
    return reads
        .sql(
            "SELECT id, content_size, batch, finished_at FROM jobs WHERE outcome IS NOT NULL AND "
                + condition)
        .params(values)
        .query(
            (row, number) ->
                new Finished(
                    Columns.job(row.getBytes(1)),
                    row.getLong(2),
                    row.getBytes(3) != null,
                    row.getLong(4)))
        .list();
  }

  private Size delete(List<Finished> jobs) {
    if (!jobs.isEmpty()) {
      write(
          batch -> {
            for (Finished job : jobs) {
              JobTables.delete(batch, job.id());
            }
          });
      jobs.forEach(job -> listener.accept(job.id()));
    }
    return new Size(jobs.size(), jobs.stream().mapToLong(Finished::bytes).sum());
  }

  private void shrinkFile() {
    if (database.dialect() != Dialect.SQLITE || !database.isDurable()) {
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
    return reads.sql("PRAGMA freelist_count").query((row, number) -> row.getLong(1)).single();
  }

  private void write(Write write) {
    JournalFailures.await(database.writer().submit(write), WRITE_LIMIT);
  }

  @Override
  public void close() {
    task.close();
  }

  /**
   * @param isBatch whether it is a batch or a share of one
   */
  private record Finished(JobId id, long bytes, boolean isBatch, long at) {}

  /** The finished jobs of one client. */
  private static final class Account {
    final String client;

    Size size;

    /**
     * The finish time up to which this client's jobs are deleted. The next query starts here, so
     * that it does not rescan other clients' rows.
     */
    long oldest = Long.MIN_VALUE;

    Account(String client, Size size) {
      this.client = client;
      this.size = size;
    }
  }

  private record Size(long jobs, long bytes) {
    Size plus(Size other) {
      return new Size(jobs + other.jobs, bytes + other.bytes);
    }

    Size minus(Size other) {
      return new Size(jobs - other.jobs, bytes - other.bytes);
    }
  }
}
