package io.grapevine.starter.transactions;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.coordination.peer.PeerCoordination;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.coordination.store.NewJob;
import io.grapevine.job.Concurrency;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.starter.transactions.OutboxTable.Row;
import io.grapevine.storage.jobs.JobRelay;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Moves the rows of the outbox to the store, in the order of their ids.
 *
 * <p>One thread reads the oldest page of rows, stores it in one commit, deletes it, and repeats
 * that until the table is empty. Such a <em>pass</em> runs once a second, and a commit only starts
 * the next one early. So a row that a crash or an outage has left behind precedes all newer ones.
 * Every instance does the same, and {@link JobRelay} ensures that each job is stored only once.
 *
 * <p>A row that cannot be relayed is <em>held</em>, and tried again a second later. It holds back
 * its successors and the later jobs with its concurrency key, but no others.
 */
final class OutboxRelay implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(OutboxRelay.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration ARRIVAL_TIMEOUT = Duration.ofSeconds(5);
  private static final int PAGE_ROWS = 200;

  /** A page ends with the row that makes its payloads exceed this size. */
  private static final long PAGE_BYTES = 4 << 20;

  private final OutboxTable table;
  private final BooleanSupplier hasTable;
  private final Predicate<JobId> isPending;
  private final PeerCoordination peer;
  private final JobStore store;
  private final JobRelay destination;

  /** The application's connections may have auto-commit disabled, or may read uncommitted rows. */
  private final TransactionTemplate reads;

  private final TransactionTemplate deletions;

  private final PeriodicTask task = PeriodicTask.every(INTERVAL, "grapevine-outbox", this::pass);
  private final AtomicBoolean isStarted = new AtomicBoolean();
  private final CompletableFuture<Void> firstPass = new CompletableFuture<>();

  /** The jobs that this instance has committed, until they are stored or a pass has tried that. */
  private final Map<JobId, Arrival> arriving = new ConcurrentHashMap<>();

  /** The jobs whose rows are deleted, but whose receipts are still in the store. */
  private final Set<JobId> receipts = ConcurrentHashMap.newKeySet();

  /** The keys that were held at the end of the latest pass. */
  private volatile Set<String> closedKeys = Set.of();

  private volatile boolean hasFailed;

  /** This field and the following ones are accessed only by the task's thread. */
  private final Set<JobId> held = new HashSet<>();

  private final Set<String> heldKeys = new HashSet<>();
  private long retryAt = System.nanoTime();
  private long deleteReceiptsAt = System.nanoTime();

  private record Arrival(@Nullable String concurrencyKey, CompletableFuture<Void> done) {}

  private record Page(List<Row> rows, boolean isLast) {}

  /**
   * @param isPending tests whether a job is in an open transaction or in the table
   */
  OutboxRelay(
      DataSource dataSource,
      OutboxTable table,
      BooleanSupplier hasTable,
      Predicate<JobId> isPending,
      PeerCoordination peer,
      JobStore store,
      JobRelay destination) {
    this.table = table;
    this.hasTable = hasTable;
    this.isPending = isPending;
    this.peer = peer;
    this.store = store;
    this.destination = destination;
    var manager = new DataSourceTransactionManager(dataSource);
    this.deletions = new TransactionTemplate(manager);
    this.reads = new TransactionTemplate(manager);
    reads.setIsolationLevel(TransactionDefinition.ISOLATION_READ_COMMITTED);
  }

  /** Starts the thread, unless it is already running. */
  void start() {
    if (isStarted.compareAndSet(false, true)) {
      task.start();
    }
  }

  /** Requests a pass for jobs that have just been committed. Does not block. */
  void committed(List<JobSpec> jobs) {
    if (task.isClosed()) {
      return;
    }
    for (JobSpec job : jobs) {
      arriving.put(job.id(), new Arrival(concurrencyKey(job), new CompletableFuture<>()));
    }
    start();
    task.wake();
  }

  void awaitArrival(JobId job) {
    Arrival arrival = arriving.get(job);
    if (arrival != null) {
      var _ = awaitBriefly(Stream.of(arrival.done()));
    }
  }

  void awaitArrivals() {
    var _ = awaitBriefly(arriving.values().stream().map(Arrival::done));
  }

  /**
   * Waits briefly for the jobs with this concurrency key that this instance has committed, or that
   * were in the table at its start. Returns false if some may still be there.
   */
  boolean awaitArrivalsOf(String concurrencyKey) {
    start();
    Stream<CompletableFuture<Void>> earlier =
        arriving.values().stream()
            .filter(it -> concurrencyKey.equals(it.concurrencyKey()))
            .map(Arrival::done);
    return awaitBriefly(Stream.concat(Stream.of(firstPass), earlier))
        && !hasFailed
        && !closedKeys.contains(concurrencyKey);
  }

  private static boolean awaitBriefly(Stream<CompletableFuture<Void>> futures) {
    return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ -> true)
        .completeOnTimeout(false, ARRIVAL_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
        .join();
  }

  private void pass() {
    List<JobId> committed = List.copyOf(arriving.keySet());
    try {
      if (hasTable.getAsBoolean()) {
        relayAll();
      }
      closedKeys = Set.copyOf(heldKeys);
      hasFailed = false;
    } catch (RuntimeException failed) {
      LOG.atLevel(hasFailed ? Level.DEBUG : Level.WARN)
          .log(
              "Relaying the outbox failed and will be retried every second: {}", failed.toString());
      hasFailed = true;
    } finally {
      committed.forEach(this::arrived);
      firstPass.complete(null);
    }
  }

  private void arrived(JobId job) {
    Optional.ofNullable(arriving.remove(job)).ifPresent(it -> it.done().complete(null));
  }

  private void relayAll() {
    if (System.nanoTime() - retryAt >= 0) {
      held.clear();
      heldKeys.clear();
      retryAt = System.nanoTime() + INTERVAL.toNanos();
    }
    Page page;
    do {
      page = reads.execute(_ -> readPage());
      relay(page.rows());
      // Each deletion begins a new epoch, which makes other instances repeat their current write.
      if (System.nanoTime() - deleteReceiptsAt >= 0) {
        deleteReceipts();
        deleteReceiptsAt = System.nanoTime() + INTERVAL.toNanos();
      }
    } while (!page.isLast() && !task.isClosed());
  }

  /**
   * Reads the oldest rows that are not held. It always begins at the top of the table, because a
   * cursor would miss the rows of a transaction that has committed since the previous page.
   */
  private Page readPage() {
    int limit = held.size() + PAGE_ROWS;
    List<JobId> ids = table.firstIds(limit);
    Map<JobId, Row> page = new LinkedHashMap<>();
    long bytes = 0;
    for (JobId id : ids.stream().filter(it -> !held.contains(it)).toList()) {
      if (bytes > PAGE_BYTES) {
        return new Page(List.copyOf(page.values()), false);
      }
      Row row = table.find(id).orElse(null);
      if (row == null) {
        held.add(id); // The row is unreadable, or another instance has just relayed it.
      } else if (mustWait(row.job(), page.keySet())) {
        hold(row.job());
      } else {
        page.put(id, row);
        bytes += row.job().payload().size();
      }
    }
    return new Page(List.copyOf(page.values()), ids.size() < limit);
  }

  /**
   * Whether a job would overtake a held job with its concurrency key, or one of its predecessors.
   * The store would treat such a predecessor as deleted.
   *
   * @param ahead the jobs that are stored in the same commit
   */
  private boolean mustWait(JobSpec job, Set<JobId> ahead) {
    String key = concurrencyKey(job);
    return (key != null && heldKeys.contains(key))
        || job.options().predecessors().stream()
            .filter(other -> !ahead.contains(other))
            .filter(other -> held.contains(other) || isPending.test(other))
            .anyMatch(other -> store.find(other).isEmpty());
  }

  private static @Nullable String concurrencyKey(JobSpec job) {
    Concurrency concurrency = job.options().concurrency();
    return concurrency == null ? null : concurrency.key();
  }

  private void hold(JobSpec job) {
    held.add(job.id());
    Optional.ofNullable(concurrencyKey(job)).ifPresent(heldKeys::add);
  }

  /** Stores the rows and deletes them. If the store rejects them, it gets them one by one. */
  private void relay(List<Row> rows) {
    if (rows.isEmpty()) {
      return;
    }
    List<JobId> ids = tryToStore(rows).orElse(null);
    if (ids != null) {
      ids.forEach(this::arrived);
      deletions.executeWithoutResult(_ -> table.delete(ids));
      receipts.addAll(ids);
    } else if (rows.size() == 1) {
      hold(rows.getFirst().job());
    } else {
      for (Row row : rows) {
        if (mustWait(row.job(), Set.of())) {
          hold(row.job());
        } else {
          relay(List.of(row));
        }
      }
    }
  }

  /**
   * Stores the rows that are still in the table, and returns their ids. Returns empty if a working
   * store has rejected them, and throws during an outage.
   */
  private Optional<List<JobId>> tryToStore(List<Row> rows) {
    while (true) {
      String epoch = destination.epoch();
      Set<JobId> present = reads.execute(_ -> table.idsUpTo(rows.getLast().job().id()));
      Map<JobId, JobEvent.Submitted> entries = new LinkedHashMap<>();
      List<NewJob> jobs = new ArrayList<>();
      for (Row row : rows.stream().filter(it -> present.contains(it.job().id())).toList()) {
        JobEvent.Submitted entry = peer.admission().entry(row.job());
        entries.put(entry.job(), entry);
        jobs.add(new NewJob(entry, row.key()));
      }
      try {
        Optional<List<NewJob>> added =
            jobs.isEmpty() ? Optional.of(jobs) : destination.store(epoch, jobs);
        if (added.isPresent()) {
          peer.stored(added.get().stream().map(NewJob::entry).toList());
          return Optional.of(List.copyOf(entries.keySet()));
        }
      } catch (StoreAccessException | IllegalStateException rejected) {
        if (!store.health().works() || store.isBehind()) {
          throw rejected;
        }
        LOG.debug("The store rejected {} jobs of the outbox", jobs.size(), rejected);
        return Optional.empty();
      }
    }
  }

  private void deleteReceipts() {
    List<JobId> jobs = List.copyOf(receipts);
    if (!jobs.isEmpty()) {
      destination.deleteReceipts(jobs);
      jobs.forEach(receipts::remove);
    }
  }

  /** Stops after the committed jobs. Another instance or the next start relays what is left. */
  @Override
  public void close() {
    awaitArrivals();
    task.close();
    try {
      if (store.health().works()) {
        deleteReceipts();
      }
    } catch (StoreAccessException failed) {
      LOG.debug("The last receipts of the outbox stay in the store", failed);
    }
  }
}
