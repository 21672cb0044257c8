package io.grapevine.storage.sql;

import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.StoreFault;
import io.grapevine.coordination.store.JobStore.Health;
import io.grapevine.storage.sql.Dialect.FailureKind;
import io.grapevine.storage.sql.WriteQueue.Waiting;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The database's single writer, which makes writes durable by group commit.
 *
 * <p>A commit costs an fsync, and an fsync costs about the same for one row as for hundreds. So one
 * thread with one connection takes all writes that are waiting, runs them in one transaction, and
 * completes their futures after the commit. The writes that arrive meanwhile form the next group.
 * For example, if 100 jobs are submitted within one fsync, the first is committed alone and the
 * other 99 together: two fsyncs instead of 100. A single write on an idle store is committed
 * immediately. Under load the writer lingers for a millisecond so that groups grow, and a write
 * with a {@linkplain #submit(Write, long, Duration) delay} waits that long for other writes to
 * share its commit.
 *
 * <p>Failures are handled according to their cause:
 *
 * <ul>
 *   <li>One write is at fault, for example because its idempotency key is already in use. The group
 *       is rolled back and each write is repeated in a transaction of its own, so only that one
 *       fails.
 *   <li>The database is at fault. If the connection breaks during a commit, the group may or may
 *       not have been committed. It is repeated on a new connection, with exponential backoff,
 *       until the retry timeout expires. From then on, each group is tried only once until a commit
 *       succeeds, so callers fail fast during an outage.
 * </ul>
 *
 * <p>In both cases a {@link Write} runs more than once, so it must be idempotent, or be guarded by
 * {@link Write#once}.
 *
 * <p>The queue is bounded, and a write fails immediately if it is full. {@linkplain #submitNew New
 * jobs} may fill only half of it, so an overloaded store rejects submissions while it can still
 * record the outcomes of running jobs. These bounds only protect the heap: long before they are
 * reached, a slow store {@linkplain #isBehind reports that it is behind}, and the peer stops
 * admitting jobs. Futures are completed on the writer thread in submission order, so their
 * callbacks must return quickly. Thread-safe.
 */
public final class GroupWriter implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(GroupWriter.class);

  /** The commit delay for a write that no caller is waiting for. */
  public static final Duration LAZY = Duration.ofMillis(5);

  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

  /**
   * The commit duration above which the store is reported as unhealthy. The commit is not aborted.
   */
  private static final Duration SLOW_COMMIT = Duration.ofSeconds(5);

  /**
   * How long the writer uses a short lock timeout after a wait for a row lock timed out. This keeps
   * retries on that row from blocking all other writes again.
   */
  private static final Duration SHORT_LOCK_TIMEOUT_PERIOD = Duration.ofMinutes(1);

  private static final long FIRST_BACKOFF_MILLIS = 20;
  private static final long LONGEST_BACKOFF_MILLIS = 500;

  /** The estimated heap size of a queued write, in addition to its data. */
  private static final int OVERHEAD_BYTES = 512;

  /**
   * The fraction of the queue that new jobs may fill. The rest is reserved for the writes of jobs
   * already accepted.
   */
  private static final double SHARE_OF_NEW_WORK = 0.5;

  private final SqlParser parser;
  private final Dialect dialect;
  private final String database;
  private final ConnectionFactory connections;
  private final Maintenance maintenance;
  private final Duration retryTimeout;
  private final WriteQueue queue;
  private final Thread thread;
  private final List<Runnable> reconnectListeners = new CopyOnWriteArrayList<>();
  private final LongAdder groups = new LongAdder();
  private final LongAdder writes = new LongAdder();
  private final LongAdder commitNanos = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final AtomicReference<Health> health = new AtomicReference<>(Health.FINE);

  /** The {@link System#nanoTime} at which the current group started, or null between groups. */
  private volatile @Nullable Long writingSince;

  /** This field and the following ones are accessed only by the writer thread. */
  private final WriteFailureLog log;

  /** Null while disconnected. */
  private @Nullable WriteBatch batch;

  private boolean wasDisconnected;
  private long shortLockTimeoutUntil = System.nanoTime();

  /** A write that returns a value. */
  @FunctionalInterface
  public interface Call<T> {
    T runIn(WriteBatch batch) throws SQLException;
  }

  /** Opens connections for the writer. */
  @FunctionalInterface
  public interface ConnectionFactory {
    Connection connect() throws SQLException;
  }

  /**
   * A hook that runs on the writer's connection after each commit. If the hook fails, the
   * connection is replaced.
   */
  @FunctionalInterface
  interface Maintenance {
    void run(Connection connection) throws SQLException;
  }

  /**
   * @param database the name of the database in messages for the operator
   */
  GroupWriter(
      SqlParser parser,
      String database,
      ConnectionFactory connections,
      DatabaseConfig config,
      Maintenance maintenance) {
    this.maintenance = maintenance;
    this.parser = parser;
    this.dialect = parser.dialect();
    this.database = database;
    this.log = new WriteFailureLog(database);
    this.connections = connections;
    this.retryTimeout = config.retryTimeout();
    this.queue = new WriteQueue(config.maxQueue(), config.maxQueueBytes());
    this.thread = Thread.ofPlatform().name("store-writer").daemon().start(this::run);
  }

  /**
   * Submits a write for work that is already in progress.
   *
   * @return a future that completes when the write is durable, however long that takes. It fails
   *     with {@link StoreException} if the write may not be durable, or with the exception of the
   *     write itself
   */
  public CompletableFuture<Void> submit(Write write) {
    return submit(write, 0);
  }

  /**
   * Submits a write for work that is already in progress.
   *
   * @param bytes the approximate size of the write in bytes
   */
  public CompletableFuture<Void> submit(Write write, long bytes) {
    return submit(write, bytes, Duration.ZERO);
  }

  /**
   * Submits a write for work that is already in progress.
   *
   * @param delay how long the write may wait for another write whose commit it can share
   */
  public CompletableFuture<Void> submit(Write write, long bytes, Duration delay) {
    return submit(write, bytes, 1, delay);
  }

  /**
   * Runs statements that return a value in the writer's transaction, in order with the other
   * writes.
   *
   * @return a future for the value from the execution that was committed
   */
  public <T> CompletableFuture<T> call(Call<T> call) {
    AtomicReference<T> value = new AtomicReference<>();
    return submit(batch -> value.set(call.runIn(batch)))
        .thenApply(_ -> requireNonNull(value.get()));
  }

  /**
   * Submits a small, high-priority write, such as a lease renewal. It waits only for the
   * transaction in progress. Such writes bypass the queue limits, so callers must keep few of them
   * outstanding.
   */
  public CompletableFuture<Void> submitUrgent(Write write) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    return queue.offerUrgent(new Waiting(write, 0, Duration.ZERO, done))
        ? done
        : CompletableFuture.failedFuture(new StoreException("the store is closed"));
  }

  /** Returns whether any write has been queued or running for at least five seconds. */
  public boolean isBehind() {
    return queue.lag().compareTo(SLOW_COMMIT) >= 0 || health().fault() == StoreFault.SLOW;
  }

  /**
   * Submits a write that starts new work. Such writes are rejected before the queue is full, to
   * leave capacity for jobs that were already accepted.
   */
  public CompletableFuture<Void> submitNew(Write write, long bytes) {
    return submit(write, bytes, SHARE_OF_NEW_WORK, Duration.ZERO);
  }

  private CompletableFuture<Void> submit(Write write, long bytes, double share, Duration delay) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    if (!queue.offer(new Waiting(write, OVERHEAD_BYTES + bytes, delay, done), share)) {
      failed.increment();
      done.completeExceptionally(
          queue.isClosed()
              ? new StoreException("the store is closed")
              : new StoreException(
                  StoreFault.SLOW, "the store cannot keep up: too many writes are queued", null));
    }
    return done;
  }

  /**
   * Registers a listener that runs on the writer thread after the first commit following a
   * reconnect. Earlier commits may have been repeated, or lost in a database fail-over.
   */
  public void onReconnect(Runnable listener) {
    reconnectListeners.add(listener);
  }

  /** Returns cumulative statistics since startup. */
  public WriterStats stats() {
    return new WriterStats(
        groups.sum(), writes.sum(), commitNanos.sum(), failed.sum(), queue.size());
  }

  /**
   * Returns the store's health. It is healthy if the latest group was committed and the current one
   * is not overdue.
   */
  public Health health() {
    Long since = writingSince;
    Duration waited = Duration.ofNanos(since == null ? 0 : System.nanoTime() - since);
    return waited.compareTo(SLOW_COMMIT) < 0 || !health.get().works()
        ? health.get()
        : new Health(
            StoreFault.SLOW,
            ("the store %s has not finished a write for %s seconds. Check its disk, and its server"
                    + " if it has one.")
                .formatted(database, waited.toSeconds()));
  }

  private void run() {
    try {
      List<Waiting> group = queue.next(false);
      while (!group.isEmpty()) {
        write(group);
        group = queue.next(group.size() >= WriteQueue.LARGE_GROUP);
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    } finally {
      disconnect();
    }
  }

  private void write(List<Waiting> group) throws InterruptedException {
    long begin = System.nanoTime();
    writingSince = begin;
    try {
      commitWithRetry(group);
    } catch (SQLException | RuntimeException failure) {
      writingSince = null;
      if (group.size() > 1 && isCausedBySingleWrite(failure)) {
        for (Waiting waiting : group) {
          for (Waiting urgent : queue.takeUrgent()) {
            write(List.of(urgent));
          }
          write(List.of(waiting));
        }
      } else {
        fail(group, failure);
      }
      return;
    }
    writingSince = null;
    Duration took = Duration.ofNanos(System.nanoTime() - begin);
    if (took.compareTo(SLOW_COMMIT) >= 0) {
      LOG.warn(
          "A write to the store {} took {} seconds. Check its disk.", database, took.toSeconds());
    }
    groups.increment();
    commitNanos.add(took.toNanos());
    writes.add(group.size());
    health.set(Health.FINE);
    String line = log.written(System.nanoTime());
    if (line != null) {
      LOG.info(line);
    }
    for (Waiting waiting : group) {
      waiting.done().complete(null);
    }
    if (wasDisconnected) {
      wasDisconnected = false;
      reconnectListeners.forEach(Runnable::run);
    }
    try {
      maintenance.run(requireNonNull(batch).connection());
    } catch (SQLException failure) {
      LOG.debug("Maintenance of the store {} failed", database, failure);
      disconnect();
    }
  }

  /** Commits a group, and retries after transient failures until the retry timeout expires. */
  private void commitWithRetry(List<Waiting> group) throws SQLException, InterruptedException {
    long end = System.nanoTime() + retryTimeout.toNanos();
    long backoff = FIRST_BACKOFF_MILLIS;
    while (true) {
      try {
        commit(group);
        return;
      } catch (SQLException reported) {
        rollBack();
        SQLException broken = isUnlabelledOutage(reported) ? Postgres.asOutage(reported) : reported;
        FailureKind kind = dialect.classify(broken);
        if (kind == FailureKind.UNAVAILABLE) {
          disconnect();
        }
        if (kind == FailureKind.ROW_LOCKED) {
          shortLockTimeoutUntil = System.nanoTime() + SHORT_LOCK_TIMEOUT_PERIOD.toNanos();
        }
        boolean isTransient = kind == FailureKind.UNAVAILABLE || kind == FailureKind.TRANSIENT;
        // If this process itself stalled, as in a cold start, the database is not at fault. Retry
        // once even if the timeout has expired.
        boolean hasStalled =
            backoff == FIRST_BACKOFF_MILLIS && Dialect.IDLE_SESSION.equals(broken.getSQLState());
        if (!isTransient
            || (System.nanoTime() - end >= 0 && !hasStalled)
            || !health.get().works()) {
          throw broken;
        }
        TimeUnit.MILLISECONDS.sleep(backoff);
        backoff = Math.min(2 * backoff, LONGEST_BACKOFF_MILLIS);
      } catch (RuntimeException ofWrite) {
        rollBack();
        throw ofWrite;
      } catch (VirtualMachineError exhausted) {
        // The writer thread must survive, or no further writes would be stored.
        disconnect();
        throw new StoreException("this process ran out of memory during a write", exhausted);
      }
    }
  }

  /**
   * Returns whether a failure looks like a refused statement, although there is no connection: it
   * could not be opened, or it did not survive the rollback.
   */
  private boolean isUnlabelledOutage(SQLException failure) {
    return batch == null
        && dialect == Dialect.POSTGRESQL
        && dialect.classify(failure) == FailureKind.REFUSED;
  }

  private void commit(List<Waiting> group) throws SQLException {
    WriteBatch target = batch;
    if (target == null) {
      target = new WriteBatch(connections.connect(), parser);
      batch = target;
      target.connection().setAutoCommit(false);
    }
    if (dialect == Dialect.POSTGRESQL) {
      target.pipeline();
      String lockTimeout = System.nanoTime() - shortLockTimeoutUntil < 0 ? "250ms" : "5s";
      target.defer(parser.parse(Postgres.BEGIN).with("lock_timeout", lockTimeout), () -> {});
    }
    for (Waiting waiting : group) {
      waiting.write().addTo(target);
    }
    target.send();
    target.connection().commit();
    target.clear();
  }

  private void rollBack() {
    try {
      if (batch != null) {
        batch.clear();
        batch.connection().rollback();
      }
    } catch (SQLException gone) {
      LOG.debug("Rollback failed; closing the connection", gone);
      disconnect();
    }
  }

  private void disconnect() {
    wasDisconnected = true;
    WriteBatch old = batch;
    batch = null;
    if (old != null) {
      try {
        old.connection().close();
      } catch (SQLException gone) {
        LOG.debug("A connection could not be closed", gone);
      }
    }
  }

  private boolean isCausedBySingleWrite(Exception failure) {
    return !(failure instanceof SQLException refused)
        || dialect.classify(refused) == FailureKind.REFUSED
        || dialect.classify(refused) == FailureKind.ROW_LOCKED
        || dialect.classify(refused) == FailureKind.FULL;
  }

  private void fail(List<Waiting> group, Exception failure) {
    failed.add(group.size());
    RuntimeException cause = cause(failure, group.size());
    for (Waiting waiting : group) {
      waiting.done().completeExceptionally(cause);
    }
  }

  private RuntimeException cause(Exception failure, int size) {
    if (!(failure instanceof SQLException broken)) {
      return failure instanceof RuntimeException own ? own : new IllegalStateException(failure);
    }
    String message = dialect.describe(database, broken);
    if (dialect.classify(broken) != FailureKind.REFUSED
        && dialect.classify(broken) != FailureKind.ROW_LOCKED) {
      health.set(new Health(dialect.forClients(broken), message));
      String line = log.failed(size, message, System.nanoTime());
      if (line != null) {
        LOG.error(line);
      }
    } else {
      LOG.warn("A write failed: {}", message);
    }
    return new StoreException(dialect.forClients(broken), message, broken);
  }

  /** Flushes pending writes, subject to a timeout, and stops the writer thread. */
  @Override
  public void close() {
    queue.close();
    try {
      if (!thread.join(CLOSE_TIMEOUT)) {
        thread.interrupt();
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }
}
