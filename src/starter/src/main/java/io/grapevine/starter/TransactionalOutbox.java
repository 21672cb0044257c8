package io.grapevine.starter;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.coordination.peer.PeerCoordination;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.starter.OutboxTable.Row;
import io.grapevine.starter.settings.OutboxProperties;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.springframework.context.SmartLifecycle;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.function.SingletonSupplier;

/**
 * The transactional outbox, which makes a job part of the application's transaction.
 *
 * <ol>
 *   <li>{@link #submit} checks the request, gives the job its id, and inserts a row with the
 *       caller's connection. The commit of that row decides whether the job exists.
 *   <li>After the commit, the same thread reads its rows back and relays them to the store. So a
 *       job starts at once, and a row that was rolled back to a savepoint is not relayed.
 *   <li>Once a second a sweep deletes the rows of stored jobs, and relays those that were left
 *       behind by a crash, a full queue or an outage of the store.
 * </ol>
 *
 * <p>A row may be relayed twice, by two instances or after a crash. It still makes one job, because
 * the id is the primary key in the store. Safe for use by many threads.
 */
final class TransactionalOutbox implements SmartLifecycle {
  private static final Logger LOG = LoggerFactory.getLogger(TransactionalOutbox.class);
  private static final Duration SWEEP_PAUSE = Duration.ofSeconds(1);

  /** A sweep leaves younger jobs to the instance that has submitted them. */
  private static final Duration HEAD_START = Duration.ofSeconds(2);

  private final OutboxTable table;
  private final PeerCoordination peer;
  private final Supplier<Optional<String>> missingTable;

  /** For the sweep, since the application's connections may have no auto-commit. */
  private final TransactionTemplate transactions;

  /** Jobs whose transaction is open, or whose submitter is relaying them, with that thread. */
  private final Map<JobId, Thread> open = new ConcurrentHashMap<>();

  /** Jobs that are in the store, and whose rows are not deleted yet. */
  private final Set<JobId> relayed = ConcurrentHashMap.newKeySet();

  private final PeriodicTask sweeper =
      PeriodicTask.every(SWEEP_PAUSE, "grapevine-outbox", this::sweep);

  private volatile boolean isRunning;

  /** For the sweeper's thread only. */
  private boolean hasSweepFailed;

  TransactionalOutbox(
      DataSource dataSource,
      OutboxTable table,
      OutboxProperties properties,
      PeerCoordination peer) {
    this.table = table;
    this.peer = peer;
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

  /**
   * Submits a job with the caller's transaction, or at once if there is none that includes the
   * application's database. The answer is the one that the peer would give.
   */
  Submission submit(JobRequest request) {
    return request
        .key()
        .flatMap(this::recall)
        .orElseGet(() -> table.isInTransaction() ? add(request) : peer.submit(request));
  }

  private Submission add(JobRequest request) {
    if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      throw new IllegalStateException("A job cannot be submitted in a read-only transaction.");
    }
    missingTable
        .get()
        .ifPresent(
            advice -> {
              throw new IllegalStateException(advice);
            });
    JobJournal.Key key = request.key().orElse(null);
    Optional<Submission> answer = answerWithoutNewJob(request);
    if (answer.isPresent()) {
      return answer.get();
    }
    JobEvent.Submitted entry = entry(peer.jobFor(request));
    open.put(entry.job(), Thread.currentThread());
    jobsOfTransaction().add(entry.job());
    table.insert(entry, key);
    // Another transaction with this key may have committed, and its row be gone, since the check.
    Optional<Submission> earlier = peer.recall(request);
    if (earlier.isPresent()) {
      table.delete(List.of(entry.job()));
    }
    return earlier.orElseGet(() -> new Submission.Accepted(Job.submitted(entry)));
  }

  private Optional<Submission> recall(JobJournal.Key key) {
    if (missingTable.get().isPresent()) {
      return Optional.empty();
    }
    return table
        .find(key)
        .map(
            row ->
                key.equals(row.key())
                    ? new Submission.Repeated(Job.submitted(entry(row.job())))
                    : new Submission.KeyConflict(row.job().id()));
  }

  /** The peer does not know the predecessors that are still in the outbox. */
  private Optional<Submission> answerWithoutNewJob(JobRequest request) {
    return peer.answerWithoutNewJob(request, job -> !table.find(List.of(job)).isEmpty());
  }

  private JobEvent.Submitted entry(JobSpec job) {
    return new JobEvent.Submitted(job.id(), peer.now(), job, peer.names().self());
  }

  private List<JobId> jobsOfTransaction() {
    for (TransactionSynchronization known :
        TransactionSynchronizationManager.getSynchronizations()) {
      if (known instanceof AfterCommit own) {
        return own.jobs;
      }
    }
    AfterCommit first = new AfterCommit();
    TransactionSynchronizationManager.registerSynchronization(first);
    return first.jobs;
  }

  /** Whether a job is in an open transaction of this instance, or in the table. */
  boolean has(JobId job) {
    return open.containsKey(job)
        || (missingTable.get().isEmpty() && !table.find(List.of(job)).isEmpty());
  }

  /** Whether the calling thread has submitted this job in a transaction that is still open. */
  boolean awaitsCommitOfCaller(JobId job) {
    return Thread.currentThread().equals(open.get(job));
  }

  private final class AfterCommit implements TransactionSynchronization {
    private final List<JobId> jobs = new ArrayList<>();

    /** Before the application's own callbacks, which may ask for the jobs. */
    @Override
    public int getOrder() {
      return HIGHEST_PRECEDENCE;
    }

    @Override
    public void afterCompletion(int status) {
      try {
        var _ = status == STATUS_COMMITTED && pages(jobs).allMatch(page -> relay(table.find(page)));
      } catch (RuntimeException failed) {
        LOG.debug("The jobs of a transaction are left to the next sweep", failed);
      } finally {
        jobs.forEach(open::remove);
      }
    }
  }

  private static Stream<List<JobId>> pages(Collection<JobId> jobs) {
    return List.copyOf(jobs).stream().gather(Gatherers.windowFixed(OutboxTable.PAGE));
  }

  /**
   * Hands jobs to the store, and returns whether it has taken all. Jobs go together and share a
   * commit, except the scheduled ones, whose order matters.
   */
  private boolean relay(List<Row> rows) {
    if (rows.size() == 1) {
      return relay(rows.getFirst());
    }
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<CompletableFuture<Boolean>> together =
          rows.stream()
              .filter(row -> !row.job().options().isScheduled())
              .map(row -> CompletableFuture.supplyAsync(() -> relay(row), threads))
              .toList();
      boolean hasTakenAll =
          together.stream().map(CompletableFuture::join).reduce(true, Boolean::logicalAnd);
      return rows.stream().filter(row -> row.job().options().isScheduled()).allMatch(this::relay)
          && hasTakenAll;
    }
  }

  private boolean relay(Row row) {
    JobId id = row.job().id();
    for (JobId predecessor : requireNonNullElse(row.job().options().after(), List.<JobId>of())) {
      if (!isStored(predecessor) && has(predecessor)) {
        return false;
      }
      if (!isStored(predecessor)) {
        LOG.error("Job {} is dropped, because its predecessor {} was deleted", id, predecessor);
        relayed.add(id);
        return true;
      }
    }
    Submission answer = peer.submitNew(row.job(), row.key());
    JobId stored =
        switch (answer) {
          case Submission.Accepted(Job job) -> job.id();
          case Submission.Repeated(Job job) -> job.id();
          case Submission.KeyConflict(JobId other) -> other;
          default -> null;
        };
    boolean isSettled = stored != null;
    if (isSettled && !id.equals(stored)) {
      LOG.error(
          "Job {} is dropped, because job {} took its idempotency key while its transaction was"
              + " open",
          id,
          stored);
    }
    if (isSettled) {
      relayed.add(id);
    }
    return isSettled;
  }

  private boolean isStored(JobId job) {
    return peer.journal().find(job).isPresent();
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
    long youngest = peer.now().minus(HEAD_START).toEpochMilli();
    List<JobId> page = table.idsAfter(null);
    while (isRunning && !page.isEmpty()) {
      List<JobId> left = new ArrayList<>();
      for (JobId job : page) {
        // In this order, a job that this instance is storing cannot be missed.
        if (job.epochMillis() > youngest || open.containsKey(job) || peer.isSubmitting(job)) {
          continue;
        }
        if (relayed.contains(job) || isStored(job)) {
          relayed.add(job);
        } else {
          left.add(job);
        }
      }
      if (!left.isEmpty() && !relay(table.find(left))) {
        return;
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
