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
 * The only writer of the database, which makes writes durable by group commit.
 *
 * <p>A commit costs an fsync, and an fsync costs about the same for one row as for hundreds. So one
 * thread with one connection takes all writes that are waiting, runs them in one transaction, and
 * completes their futures after the commit. The writes that arrive meanwhile form the next group.
 * For example, if 100 jobs are submitted within one fsync, the first is committed alone and the
 * other 99 together: two fsyncs and not 100. A single write on an idle store waits for nothing.
 * Under load the writer lingers for a millisecond so that groups grow, and a write with a
 * {@linkplain #submit(Write, long, Duration) delay} waits that long for other writes to share its
 * commit.
 *
 * <p>Sharing a transaction must not mean sharing its failures. There are two kinds:
 *
 * <ul>
 *   <li>One write is at fault, say because its idempotency key is taken. The group is rolled back
 *       and each write is repeated in a transaction of its own, so only that one fails.
 *   <li>The database is at fault. If the connection breaks during a commit, the group may or may
 *       not have been committed. It is repeated on a new connection, with exponential backoff,
 *       until the configured patience runs out. After that, each group gets one try until one
 *       succeeds, so callers learn of an outage at once.
 * </ul>
 *
 * <p>In both cases a {@link Write} runs more than once, so it must be idempotent, or be guarded by
 * {@link Write#once}.
 *
 * <p>The queue is bounded, and a write that does not fit fails at once. {@linkplain #submitNew New
 * jobs} may fill only half of it, so an overloaded store refuses submissions while it can still
 * record the outcomes of running jobs. Those bounds protect the heap. Long before they are reached,
 * a slow store is {@linkplain #isBehind behind}, and the peer admits no jobs. Futures are completed
 * on the writer's thread in the order of submission, so their callbacks must return quickly. Safe
 * for use by many threads.
 */
public final class GroupWriter implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(GroupWriter.class);

  /** The commit delay for a write that no caller is waiting for. */
  public static final Duration LAZY = Duration.ofMillis(5);

  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(10);

  /** A group that takes longer makes the store unhealthy. It still waits for its commit. */
  private static final Duration SLOW_COMMIT = Duration.ofSeconds(5);

  /**
   * After a row was locked for seconds, locks are awaited only briefly for this time, so that each
   * new try of that row does not hold up all other writes again.
   */
  private static final Duration IMPATIENCE = Duration.ofMinutes(1);

  private static final long FIRST_BACKOFF_MILLIS = 20;
  private static final long LONGEST_BACKOFF_MILLIS = 500;

  /** The estimated heap size of a queued write, in addition to its data. */
  private static final int OVERHEAD_BYTES = 512;

  /** Part of the queue that new work may fill; the rest is for running work. */
  private static final double SHARE_OF_NEW_WORK = 0.5;

  private final SqlParser parser;
  private final Dialect dialect;
  private final String database;
  private final ConnectionFactory connections;
  private final Maintenance maintenance;
  private final Duration patience;
  private final WriteQueue queue;
  private final Thread thread;
  private final List<Runnable> reconnectListeners = new CopyOnWriteArrayList<>();
  private final LongAdder groups = new LongAdder();
  private final LongAdder writes = new LongAdder();
  private final LongAdder commitNanos = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final AtomicReference<Health> health = new AtomicReference<>(Health.FINE);

  /** When the current group began, by {@link System#nanoTime}; absent between groups. */
  private volatile @Nullable Long writingSince;

  /** This field and those below belong to the writer's thread. */
  private final WriteFailureLog log;

  /** Absent while there is no connection. */
  private @Nullable WriteBatch batch;

  private boolean wasDisconnected;
  private long impatientUntil = System.nanoTime();

  /** A write with a result. */
  @FunctionalInterface
  public interface Call<T> {
    T runIn(WriteBatch batch) throws SQLException;
  }

  /** Makes connections for writing. */
  @FunctionalInterface
  public interface ConnectionFactory {
    Connection connect() throws SQLException;
  }

  /**
   * Runs on the writer's connection after each commit. If it fails, that connection is replaced.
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
    this.patience = config.patience();
    this.queue = new WriteQueue(config.maxQueue(), config.maxQueueBytes());
    this.thread = Thread.ofPlatform().name("store-writer").daemon().start(this::run);
  }

  /**
   * Submits a write that belongs to running work.
   *
   * @return a future that completes when the write is durable, however long that takes. It fails
   *     with {@link StoreException} if the write may not be durable, or with the exception of the
   *     write itself
   */
  public CompletableFuture<Void> submit(Write write) {
    return submit(write, 0);
  }

  /**
   * Submits a write that belongs to running work.
   *
   * @param bytes the approximate size of the write in bytes
   */
  public CompletableFuture<Void> submit(Write write, long bytes) {
    return submit(write, bytes, Duration.ZERO);
  }

  /**
   * Submits a write that belongs to running work.
   *
   * @param delay how long the write may wait for another write whose commit it can share
   */
  public CompletableFuture<Void> submit(Write write, long bytes, Duration delay) {
    return submit(write, bytes, 1, delay);
  }

  /**
   * Runs statements that return something in the writer's transaction, in order with the other
   * writes.
   *
   * @return the value of the run that was committed
   */
  public <T> CompletableFuture<T> call(Call<T> call) {
    AtomicReference<T> value = new AtomicReference<>();
    return submit(batch -> value.set(call.runIn(batch)))
        .thenApply(_ -> requireNonNull(value.get()));
  }

  /**
   * Submits a small write that waits only for the transaction in progress, such as the renewal of a
   * lease. The caller must have few of them at a time.
   */
  public CompletableFuture<Void> submitUrgent(Write write) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    return queue.offerUrgent(new Waiting(write, 0, Duration.ZERO, done))
        ? done
        : CompletableFuture.failedFuture(new StoreException("the store is closed"));
  }

  /** Whether a write has been waiting or running for five seconds. */
  public boolean isBehind() {
    return queue.lag().compareTo(SLOW_COMMIT) >= 0 || health().fault() == StoreFault.SLOW;
  }

  /** Submits a write that starts new work. It may fill only part of the queue. */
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
                  StoreFault.SLOW, "the store cannot keep up: too many writes wait for it", null));
    }
    return done;
  }

  /**
   * Calls a listener on the writer's thread at the first commit after a connection was lost.
   * Commits may have been repeated meanwhile, or been lost in a fail-over of the server.
   */
  public void onReconnect(Runnable listener) {
    reconnectListeners.add(listener);
  }

  /** Statistics since the start. */
  public WriterStats stats() {
    return new WriterStats(
        groups.sum(), writes.sum(), commitNanos.sum(), failed.sum(), queue.size());
  }

  /** Whether the latest group was committed, and the current one is not overdue. */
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
      if (group.size() > 1 && isOfSingleWrite(failure)) {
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
      LOG.debug("The maintenance of the store {} has failed", database, failure);
      disconnect();
    }
  }

  /** Commits a group, and retries after transient failures until the patience runs out. */
  private void commitWithRetry(List<Waiting> group) throws SQLException, InterruptedException {
    long end = System.nanoTime() + patience.toNanos();
    long backoff = FIRST_BACKOFF_MILLIS;
    while (true) {
      try {
        commit(group);
        return;
      } catch (SQLException broken) {
        rollBack();
        FailureKind kind = dialect.classify(broken);
        if (kind == FailureKind.UNAVAILABLE) {
          disconnect();
        }
        if (kind == FailureKind.ROW_LOCKED) {
          impatientUntil = System.nanoTime() + IMPATIENCE.toNanos();
        }
        boolean isTransient = kind == FailureKind.UNAVAILABLE || kind == FailureKind.TRANSIENT;
        // If this process stood still, as at a cold start, the database has used up no patience.
        boolean stoodStill =
            backoff == FIRST_BACKOFF_MILLIS && Dialect.IDLE_SESSION.equals(broken.getSQLState());
        if (!isTransient
            || (System.nanoTime() - end >= 0 && !stoodStill)
            || !health.get().works()) {
          throw broken;
        }
        TimeUnit.MILLISECONDS.sleep(backoff);
        backoff = Math.min(2 * backoff, LONGEST_BACKOFF_MILLIS);
      } catch (RuntimeException ofWrite) {
        rollBack();
        throw ofWrite;
      } catch (VirtualMachineError exhausted) {
        // The thread must survive: without it nothing is stored any more.
        disconnect();
        throw new StoreException("this process has too little memory for a write", exhausted);
      }
    }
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
      String lockTimeout = System.nanoTime() - impatientUntil < 0 ? "250ms" : "5s";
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
      LOG.debug("A connection could not be rolled back and is closed", gone);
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

  private boolean isOfSingleWrite(Exception failure) {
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
    String sentence = dialect.describe(database, broken);
    if (dialect.classify(broken) != FailureKind.REFUSED
        && dialect.classify(broken) != FailureKind.ROW_LOCKED) {
      health.set(new Health(dialect.forClients(broken), sentence));
      String line = log.failed(size, sentence, System.nanoTime());
      if (line != null) {
        LOG.error(line);
      }
    } else {
      LOG.warn("A write has failed: {}", sentence);
    }
    return new StoreException(dialect.forClients(broken), sentence, broken);
  }

  /** Completes the writes that wait, up to a time limit, and stops. */
  @Override
  public void close() {
    queue.close();
    try {
      if (!thread.join(CLOSE_LIMIT)) {
        thread.interrupt();
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }
}
