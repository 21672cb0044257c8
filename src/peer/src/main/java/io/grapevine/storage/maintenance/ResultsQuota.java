package io.grapevine.storage.maintenance;

import static java.util.Comparator.comparingDouble;

import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.coordination.queue.Overuse;
import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.sql.BlobStore;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Dialect;
import io.grapevine.storage.sql.StoreFailures;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import org.springframework.jdbc.core.RowCallbackHandler;

/**
 * Bounds the size of the protected jobs, by refusing new ones.
 *
 * <p>A finished job is <em>protected</em> for {@link JobStoreConfig#keptAtLeast}, so that its owner
 * has time to fetch the result. Neither {@link Retention} nor {@link FileRetention} evicts it or
 * its files, whatever the limits and the disk say. A job that is released or leaves nothing to
 * fetch is not protected. Nor is a file that its owner has downloaded, or the payload of a success.
 *
 * <p>The rows and files of protected jobs count towards the limit on results. They displace older
 * result files first. Once they alone fill the limit, the clients that {@linkplain ProtectedBytes
 * store most} cannot submit until they release jobs or the protection ends. Jobs that were already
 * accepted still store their results.
 *
 * <p>{@link FileRetention} supplies the sizes of the files. The rows are counted here, by a scan
 * that takes a few seconds for five million jobs. It is repeated only when the sum may have changed
 * by a hundredth, or while the limit is reached. Thread-safe.
 */
public final class ResultsQuota implements AutoCloseable {
  /** The default limit on results in PostgreSQL, whose disk a peer cannot measure. */
  static final long DATABASE_LIMIT = 20L << 30;

  private static final Duration MIN_INTERVAL = Duration.ofSeconds(1);

  /** If a count takes less than this, a refusal does not rely on an outdated one. */
  private static final Duration QUICK = Duration.ofMillis(100);

  private static final int CHANGE_DIVISOR = 100;

  private final JobTables tables;
  private final Database database;
  private final JobStoreConfig config;
  private final InstantSource clock;
  private final PeriodicTask task =
      new PeriodicTask("store-results", MIN_INTERVAL, () -> StoreFailures.read(this::apply));

  /**
   * The approximate row size of the jobs that this requester has finished since the latest count.
   */
  private final LongAdder grownBytes = new LongAdder();

  private volatile boolean isOutdated;
  private volatile Instant countedAt = Instant.EPOCH;
  private volatile Duration countTook = Duration.ZERO;

  /** Held during a count. */
  private final Object counting = new Object();

  // Guarded by this.
  private ProtectedBytes rows = ProtectedBytes.NONE;
  private ProtectedBytes files = ProtectedBytes.NONE;

  /** The rows and files under the limit on results, and the rows under their own limit. */
  private volatile List<ProtectedBytes> budgets = List.of(files, rows);

  public ResultsQuota(JobTables tables, JobStoreConfig config, InstantSource clock) {
    this.tables = tables;
    this.database = tables.database();
    this.config = config;
    this.clock = clock;
  }

  public void start() {
    if (config.keptAtLeast().isPositive()) {
      task.start();
    }
  }

  /** Counts the rows if that is due, and returns the delay until the next call. */
  public Duration apply() {
    ProtectedBytes fullest = fullest();
    Duration age = Duration.between(countedAt, clock.instant()).abs();
    if (fullest.ratio() >= 1
        || isOutdated
        || grownBytes.sum() > smallestLimit() / CHANGE_DIVISOR
        || age.compareTo(config.keptAtLeast().dividedBy(CHANGE_DIVISOR)) > 0) {
      count();
    }
    return PeriodicTask.delayAfter(countTook.toNanos(), MIN_INTERVAL);
  }

  private void count() {
    synchronized (counting) {
      long begin = System.nanoTime();
      Instant now = clock.instant();
      countedAt = Instant.EPOCH; // If this count fails, the next pass repeats it.
      isOutdated = false;
      grownBytes.reset();
      Map<String, Long> bytes = new HashMap<>();
      RowCallbackHandler add =
          row -> bytes.merge(row.getString("client"), row.getLong("bytes"), Long::sum);
      database.forEachRow(
          tables
              .sql("count_protected")
              .with("row_bytes", JobTables.ROW_BYTES)
              .with("protected_since", config.protectedSince(now)),
          add);
      bytes.values().removeIf(it -> it == 0);
      setRows(new ProtectedBytes(bytes, rowLimit(bytes)));
      countedAt = now;
      countTook = Duration.ofNanos(System.nanoTime() - begin);
    }
  }

  /**
   * Returns a separate limit for the rows, if the limit on results is the default for a bucket.
   * That one is far more than the database can hold.
   */
  private long rowLimit(Map<String, Long> bytes) {
    if (config.maxResultsBytes() != null || database.blobs().place() != BlobStore.Place.BUCKET) {
      return Long.MAX_VALUE;
    }
    return database.dialect() == Dialect.POSTGRESQL
        ? DATABASE_LIMIT
        : (database.diskSpace().free() + new ProtectedBytes(bytes, 0).total()) / 2;
  }

  private synchronized void setRows(ProtectedBytes counted) {
    rows = counted;
    publish();
  }

  /** Sets the size of the protected files, and the current limit on results. */
  synchronized void setFiles(ProtectedBytes counted) {
    files = counted;
    publish();
  }

  private void publish() {
    budgets = List.of(files.plus(rows.byClient()), rows);
  }

  /** Records that this requester has finished a job of the given size. Does not block. */
  void recordGrowth(long bytes) {
    grownBytes.add(bytes + JobTables.ROW_BYTES);
  }

  /** Records a change of unknown size, such as a release or the end of a tree. Does not block. */
  public void recordChange() {
    isOutdated = true;
  }

  /**
   * Returns why a client must not add jobs, or empty if it may. Blocks on the store only before a
   * refusal.
   */
  public Optional<Overuse> overuseOf(String client) {
    Optional<Overuse> overuse = latestOveruseOf(client);
    if (overuse.isEmpty() || !isOutdated || countTook.compareTo(QUICK) >= 0) {
      return overuse;
    }
    StoreFailures.run(this::count);
    return latestOveruseOf(client);
  }

  private Optional<Overuse> latestOveruseOf(String client) {
    return budgets.stream()
        .filter(it -> it.exceedsShare(client))
        .findFirst()
        .map(it -> new Overuse(it.of(client), it.limit(), config.keptAtLeast()));
  }

  /** The size of all protected rows at the latest count. */
  long rowBytes() {
    return budgets.getLast().total();
  }

  /** The protected bytes under the limit that is closest to being reached. */
  ProtectedBytes fullest() {
    return Collections.max(budgets, comparingDouble(ProtectedBytes::ratio));
  }

  private long smallestLimit() {
    return budgets.stream().mapToLong(ProtectedBytes::limit).min().orElseThrow();
  }

  @Override
  public void close() {
    task.close();
  }
}
