package io.grapevine.starter;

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
import io.grapevine.starter.OutboxTable.Row;
import io.grapevine.starter.settings.OutboxProperties;
import io.grapevine.storage.jobs.SqlJobStore;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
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
 *   <li>A submission checks the request, gives the job its id, and inserts a row with the caller's
 *       connection. The commit of that row decides whether the job exists.
 *   <li>After the commit, the same thread reads its rows back and hands them to the store, without
 *       waiting for it. So a job starts at once, and a row that was rolled back to a savepoint is
 *       not relayed.
 *   <li>Once a second a sweep deletes the rows of stored jobs, and relays those that were left
 *       behind by a crash or an outage of the store.
 * </ol>
 *
 * <p>A row may be relayed twice, by two instances or after a crash. It still makes one job, because
 * the id is the primary key in the store, and nothing starts before the job is claimed from there.
 * Only if all instances stay down until the store has deleted the finished job, and that has no
 * idempotency key, does it run again.
 */
final class TransactionalOutbox extends JobTransactions implements SmartLifecycle {
  private static final Logger LOG = LoggerFactory.getLogger(TransactionalOutbox.class);
  private static final Duration SWEEP_INTERVAL = Duration.ofSeconds(1);

  /** A sweep leaves younger jobs to the instance that has submitted them. */
  private static final Duration HEAD_START = Duration.ofSeconds(2);

  private static final Duration ARRIVAL_LIMIT = Duration.ofSeconds(5);

  private final OutboxTable table;
  private final SqlJobStore store;

  private final Supplier<Optional<String>> missingTable;

  /** For the sweep, since the application's connections may have no auto-commit. */
  private final TransactionTemplate transactions;

  /** The jobs that the store is writing. */
  private final Map<JobId, CompletableFuture<Void>> relaying = new ConcurrentHashMap<>();

  /** Jobs that are in the store, and whose rows are not deleted yet. */
  private final Set<JobId> relayed = ConcurrentHashMap.newKeySet();

  private final PeriodicTask sweeper =
      PeriodicTask.every(SWEEP_INTERVAL, "grapevine-outbox", this::sweep);

  private volatile boolean isRunning;

  /** For the sweeper's thread only. */
  private boolean hasSweepFailed;

  TransactionalOutbox(
      DataSource dataSource,
      OutboxTable table,
      OutboxProperties properties,
      PeerCoordination peer,
      SqlJobStore store) {
    super(dataSource, peer);
    this.store = store;
    this.table = table;
    this.transactions = new TransactionTemplate(new DataSourceTransactionManager(dataSource));
    // As late as possible, since the application's migrations may create the table.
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
  Submission submitAtOnce(JobRequest request) {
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
          "must have at most 32 MiB in the outbox. Submit the job after the commit, or keep the"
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
    // Another transaction with this key may have committed, and its row be gone, since the check.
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
  boolean isPending(JobId job) {
    return super.isPending(job) || (missingTable.get().isEmpty() && isInTable(job));
  }

  private boolean isInTable(JobId job) {
    return !table.find(List.of(job)).isEmpty();
  }

  @Override
  void awaitArrival(JobId job) {
    CompletableFuture<Void> arrival = relaying.get(job);
    if (arrival != null) {
      arrival.copy().completeOnTimeout(null, ARRIVAL_LIMIT.toSeconds(), TimeUnit.SECONDS).join();
    }
  }

  @Override
  void committed(List<Added> jobs) {
    try {
      pages(jobs.stream().map(job -> job.entry().job()).toList())
          .forEach(page -> table.find(page).forEach(this::relay));
    } catch (RuntimeException failed) {
      LOG.debug("The jobs of a transaction are left to the next sweep", failed);
    }
  }

  private static Stream<List<JobId>> pages(Collection<JobId> jobs) {
    return List.copyOf(jobs).stream().gather(Gatherers.windowFixed(OutboxTable.PAGE));
  }

  /** Hands a job to the store without waiting. If the store refuses it, a sweep tries again. */
  private void relay(Row row) {
    JobId id = row.job().id();
    CompletableFuture<Void> done = new CompletableFuture<>();
    if (!overtakes(row.job()) && relaying.putIfAbsent(id, done) == null) {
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

  /** Whether a predecessor was left behind in the outbox. The store would take it for deleted. */
  private boolean overtakes(JobSpec job) {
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
          .log("The outbox cannot be swept, and tries again each second: {}", failed.toString());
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
    // An id is ahead of a clock that was set back, and then tells no age.
    long now = peer.now().toEpochMilli();
    List<JobId> page = table.idsAfter(null);
    while (isRunning && !page.isEmpty()) {
      List<JobId> left =
          page.stream()
              .filter(
                  job ->
                      Math.abs(now - job.epochMillis()) >= HEAD_START.toMillis()
                          && !super.isPending(job))
              .filter(job -> !relaying.containsKey(job) && !relayed.contains(job))
              .toList();
      // A row that the store refuses stays, and does not hold up those behind it.
      for (Row row : left.isEmpty() ? List.<Row>of() : table.find(left)) {
        if (isStored(row.job().id())) {
          relayed.add(row.job().id());
        } else {
          relay(row);
        }
      }
      if (!left.isEmpty()) {
        awaitArrival(left.getLast());
      }
      page = table.idsAfter(page.getLast());
    }
  }

  @Override
  public void start() {
    isRunning = true;
    missingTable.get().ifPresent(LOG::warn);
    sweeper.start();
  }

  /** Rows that are left wait for another instance, or for the next start. */
  @Override
  public void stop() {
    isRunning = false;
    sweeper.close();
    relaying.keySet().stream().max(Comparator.naturalOrder()).ifPresent(this::awaitArrival);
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
