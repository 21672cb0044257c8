package io.grapevine.starter.transactions;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.coordination.peer.Admission;
import io.grapevine.coordination.peer.PeerCoordination;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.data.Bytes;
import io.grapevine.starter.settings.OutboxProperties;
import io.grapevine.starter.transactions.OutboxTable.Row;
import io.grapevine.storage.jobs.SqlJobStore;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.springframework.context.SmartLifecycle;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.function.SingletonSupplier;

/**
 * The transactional outbox, for an application whose database is not the store.
 *
 * <ol>
 *   <li>A submission validates the request, assigns the job id, and inserts a row on the caller's
 *       connection. The job exists only if that row is committed.
 *   <li>After the commit, the same thread reads its rows back and relays them to the store
 *       asynchronously. A job therefore starts immediately, and a row that was rolled back to a
 *       savepoint is not relayed.
 *   <li>Once a second, a sweep deletes the rows of stored jobs, and relays any rows left behind by
 *       a crash or a store outage.
 * </ol>
 *
 * <p>A row may be relayed twice, by two instances or after a crash. This still creates only one
 * job, because the id is the store's primary key, and a job starts only after it is claimed from
 * the store. A job can run again only if it has no idempotency key, its instance crashes or takes
 * more than 2 s to delete the row, and the finished job is deleted before another sweep sees it in
 * the store.
 */
public final class TransactionalOutbox extends JobTransactions implements SmartLifecycle {
  private static final Logger LOG = LoggerFactory.getLogger(TransactionalOutbox.class);
  private static final Duration SWEEP_INTERVAL = Duration.ofSeconds(1);

  /**
   * How long sweeps must have seen a row before they relay it. Until then it is left to the
   * instance that submitted it, whose job may already have run and been deleted.
   */
  private static final Duration MIN_SWEEP_AGE = Duration.ofSeconds(2);

  private static final Duration ARRIVAL_TIMEOUT = Duration.ofSeconds(5);

  /** The total size of the payloads after which relaying waits for the store. */
  private static final long MAX_BYTES_AHEAD = 16 << 20;

  private final OutboxTable table;
  private final SqlJobStore store;

  private final Supplier<Optional<String>> missingTable;

  /**
   * Runs the sweep in explicit transactions, since the application's connections may have
   * auto-commit disabled.
   */
  private final TransactionTemplate transactions;

  /** The jobs that are currently being written to the store. */
  private final Map<JobId, CompletableFuture<Void>> relaying = new ConcurrentHashMap<>();

  /** The jobs that are in the store, but whose outbox rows have not been deleted yet. */
  private final Set<JobId> relayed = ConcurrentHashMap.newKeySet();

  private final PeriodicTask sweeper =
      PeriodicTask.every(SWEEP_INTERVAL, "grapevine-outbox", this::sweep);

  private volatile boolean isRunning;

  /** Accessed only by the sweeper's thread. */
  private boolean hasSweepFailed;

  /** When a sweep first saw each row, as {@link System#nanoTime}. Only the sweeper accesses it. */
  private Map<JobId, Long> firstSeen = Map.of();

  public TransactionalOutbox(
      DataSource dataSource,
      OutboxTable table,
      OutboxProperties properties,
      PeerCoordination peer,
      SqlJobStore store) {
    super(dataSource, peer);
    this.store = store;
    this.table = table;
    this.transactions = new TransactionTemplate(new DataSourceTransactionManager(dataSource));
    // Prepare the table as late as possible, since the application's migrations may create it.
    this.missingTable =
        SingletonSupplier.of(
            () -> {
              try {
                return table.prepare(properties.initializeSchema());
              } catch (SQLException unreachable) {
                throw new DataAccessResourceFailureException(
                    "The outbox cannot be prepared", unreachable);
              }
            });
  }

  @Override
  Submission submitImmediately(JobRequest request) {
    request.options().predecessors().forEach(this::awaitArrival);
    return request.key().flatMap(this::recall).orElseGet(() -> peer.submit(request));
  }

  @Override
  Submission submitInTransaction(JobRequest request) {
    missingTable
        .get()
        .ifPresent(
            advice -> {
              throw new IllegalStateException(advice);
            });
    if (request.payload().size() > Bytes.MAX_ARRAY) {
      return new Submission.OutOfRange(
          "payload",
          "must be at most 32 MiB in the outbox. Submit the job after the commit, or keep the"
              + " jobs in the application's PostgreSQL database");
    }
    Admission.Destination outbox = (entry, key) -> insert(request, entry, key);
    return request
        .key()
        .flatMap(this::recall)
        .orElseGet(() -> peer.admission().admitInTransaction(request, this::isInTable, outbox));
  }

  private Submission insert(
      JobRequest request, JobEvent.Submitted entry, JobRequest.@Nullable Key key) {
    add(new Added(entry, key, () -> {}));
    table.insert(entry, key);
    // Check again: since the first check, another transaction with this key may have committed and
    // had its row relayed and deleted.
    Optional<Submission> earlier =
        key == null ? Optional.empty() : peer.admission().recall(key, request);
    if (earlier.isPresent()) {
      table.delete(List.of(entry.job()));
    }
    return earlier.orElseGet(() -> new Submission.Accepted(Job.submitted(entry)));
  }

  private Optional<Submission> recall(JobRequest.Key key) {
    if (missingTable.get().isPresent()) {
      return Optional.empty();
    }
    return table
        .find(key)
        .map(
            row ->
                key.equals(row.key())
                    ? new Submission.Repeated(Job.submitted(peer.admission().entry(row.job())))
                    : new Submission.KeyConflict(row.job().id()));
  }

  @Override
  public boolean isPending(JobId job) {
    return super.isPending(job) || (missingTable.get().isEmpty() && isInTable(job));
  }

  private boolean isInTable(JobId job) {
    return table.find(job).isPresent();
  }

  @Override
  public void awaitArrival(JobId job) {
    CompletableFuture<Void> arrival = relaying.get(job);
    if (arrival != null) {
      awaitBriefly(arrival);
    }
  }

  @Override
  public void awaitArrivals() {
    awaitBriefly(CompletableFuture.allOf(relaying.values().toArray(CompletableFuture<?>[]::new)));
  }

  private static void awaitBriefly(CompletableFuture<Void> arrival) {
    arrival.copy().completeOnTimeout(null, ARRIVAL_TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
  }

  @Override
  void committed(List<Added> jobs) {
    try {
      relayAll(jobs.stream().map(job -> job.entry().job()).toList());
    } catch (RuntimeException failed) {
      LOG.debug("Relaying a transaction's jobs failed; the next sweep will retry", failed);
    }
  }

  private static Stream<List<JobId>> pages(Collection<JobId> jobs) {
    return List.copyOf(jobs).stream().gather(Gatherers.windowFixed(OutboxTable.PAGE));
  }

  /**
   * Relays these jobs in order, no faster than the store writes them. If the store is failing, the
   * rest is left to a later sweep.
   */
  private void relayAll(List<JobId> jobs) {
    long bytes = 0;
    for (int i = 0; i < jobs.size(); i++) {
      if (bytes > MAX_BYTES_AHEAD) {
        awaitArrival(jobs.get(i - 1));
        if (!store.health().works()) {
          return;
        }
        bytes = 0;
      }
      Optional<Row> row = table.find(jobs.get(i));
      row.ifPresent(this::relay);
      bytes += row.map(it -> it.job().payload().size()).orElse(0L);
    }
  }

  /** Relays a job to the store asynchronously. If the store rejects it, a later sweep retries. */
  private void relay(Row row) {
    JobId id = row.job().id();
    CompletableFuture<Void> done = new CompletableFuture<>();
    if (!hasPredecessorInOutbox(row.job()) && relaying.putIfAbsent(id, done) == null) {
      JobEvent.Submitted entry = peer.admission().entry(row.job());
      var _ =
          store
              .relay(entry, row.key())
              .thenRun(
                  () -> {
                    relayed.add(id);
                    peer.stored(List.of(entry));
                  })
              .whenComplete(
                  (_, _) -> {
                    relaying.remove(id);
                    done.complete(null);
                  });
    }
  }

  /**
   * Whether a predecessor of the job is still in the outbox. The job must wait, or the store would
   * treat that predecessor as deleted.
   */
  private boolean hasPredecessorInOutbox(JobSpec job) {
    return job.options().predecessors().stream()
        .anyMatch(other -> !relaying.containsKey(other) && isPending(other) && !isStored(other));
  }

  private boolean isStored(JobId job) {
    return peer.store().find(job).isPresent();
  }

  private void sweep() {
    try {
      if (missingTable.get().isEmpty()) {
        deleteRelayed();
        relayLeftBehind();
      }
      hasSweepFailed = false;
    } catch (RuntimeException failed) {
      LOG.atLevel(hasSweepFailed ? Level.DEBUG : Level.WARN)
          .log("The outbox sweep failed and will be retried every second: {}", failed.toString());
      hasSweepFailed = true;
    }
  }

  private void deleteRelayed() {
    for (List<JobId> page : pages(relayed).toList()) {
      transactions.executeWithoutResult(_ -> table.delete(page));
      page.forEach(relayed::remove);
    }
  }

  private void relayLeftBehind() {
    long now = System.nanoTime();
    Map<JobId, Long> seen = new HashMap<>();
    List<JobId> page = table.idsAfter(null);
    while (isRunning && !page.isEmpty()) {
      page.forEach(job -> seen.put(job, firstSeen.getOrDefault(job, now)));
      List<JobId> left =
          page.stream()
              .filter(job -> now - seen.getOrDefault(job, now) >= MIN_SWEEP_AGE.toNanos())
              .filter(job -> !super.isPending(job))
              .filter(job -> !relaying.containsKey(job) && !relayed.contains(job))
              .toList();
      left.stream().filter(this::isStored).forEach(relayed::add);
      // A row that the store rejects stays in the table, but does not block later rows.
      relayAll(left.stream().filter(job -> !relayed.contains(job)).toList());
      if (!left.isEmpty()) {
        awaitArrival(left.getLast());
      }
      page = table.idsAfter(page.getLast());
    }
    firstSeen = seen;
  }

  @Override
  public void start() {
    isRunning = true;
    missingTable.get().ifPresent(LOG::warn);
    sweeper.start();
  }

  /**
   * Stops relaying. Any remaining rows are relayed by another instance, or after the next startup.
   */
  @Override
  public void stop() {
    isRunning = false;
    sweeper.close();
    awaitArrivals();
    sweep();
  }

  @Override
  public boolean isRunning() {
    return isRunning;
  }

  @Override
  public boolean isPauseable() {
    return false;
  }
}
