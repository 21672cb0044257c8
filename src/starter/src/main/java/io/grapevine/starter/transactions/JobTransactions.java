package io.grapevine.starter.transactions;

import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.peer.PeerCoordination;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.PriorityOrdered;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.Assert;

/**
 * Enlists job submissions in the application's transactions, so that a job exists only if its
 * transaction commits. {@link DirectInsertion} is used if the store is in the application's
 * database, and {@link TransactionalOutbox} otherwise. A call in any other transaction than one of
 * the primary {@code DataSource} is refused, because a rollback could not undo it.
 *
 * <p>Cancellations and changes to schedules are only {@linkplain #defer deferred} in memory until
 * the commit. So a rollback discards them, but so does a crash right after the commit. Thread-safe.
 */
public abstract sealed class JobTransactions
    permits DirectInsertion, TransactionalOutbox, WithoutDatabase {
  private static final Logger LOG = LoggerFactory.getLogger(JobTransactions.class);

  static final String CANNOT_JOIN =
      "This transaction is not one of the primary DataSource, so its rollback could not undo a"
          + " change to jobs. Make the call in a transaction of that DataSource, or after the"
          + " commit, as in a @TransactionalEventListener.";

  private final @Nullable DataSource dataSource;
  final PeerCoordination peer;

  /** The jobs in open transactions, each with the thread that submitted it. */
  private final Map<JobId, Thread> open = new ConcurrentHashMap<>();

  /** The suspended transactions that have deferred a cancellation, with their threads. */
  private final Map<Transaction, Thread> suspendedCancellations = new ConcurrentHashMap<>();

  /**
   * The connections of suspended transactions. If another manager has suspended a transaction, its
   * connection stays bound to the thread, but is not part of the inner transaction.
   */
  private final Set<ConnectionHolder> suspendedConnections = ConcurrentHashMap.newKeySet();

  /**
   * The open transactions of managers that do not use synchronization, such as those of JMS and
   * Kafka, with their threads. Spring does not report them as active.
   */
  private final Map<TransactionExecution, Thread> unsynchronized = new ConcurrentHashMap<>();

  /**
   * A job submitted in a transaction. It may since have been rolled back to a savepoint that Spring
   * does not manage.
   *
   * @param afterCommit a callback that notifies the store of the job after the commit
   */
  record Added(JobEvent.Submitted entry, JobRequest.@Nullable Key key, Runnable afterCommit) {}

  /**
   * A call that takes effect after the commit.
   *
   * @param target the job's id, or the schedule's name
   */
  public record Change(Operation operation, String target, Runnable action) {}

  /** The calls that a transaction defers. */
  public enum Operation {
    CANCEL_JOB("cancel the job"),
    PUT_SCHEDULE("store the schedule"),
    PAUSE_SCHEDULE("pause or resume the schedule"),
    DELETE_SCHEDULE("delete the schedule");

    private final String text;

    Operation(String text) {
      this.text = text;
    }
  }

  /**
   * The two calls that one transaction must not combine. The new job could be dropped as a
   * duplicate of the job that is about to be cancelled, and neither would run.
   */
  private enum Exclusive {
    CANCELLATION,
    UNIQUE_KEY;

    static final String ADVICE =
        "A transaction cannot both cancel a job and submit one with a uniqueKey, because the new"
            + " job could be dropped as a duplicate of the cancelled one. Leave out the"
            + " uniqueKey, or make both calls after the commit.";
  }

  private record Savepoint(int jobs, int changes, @Nullable Exclusive exclusive) {
    static final Savepoint START = new Savepoint(0, 0, null);
  }

  JobTransactions(@Nullable DataSource dataSource, PeerCoordination peer) {
    this.dataSource = dataSource;
    this.peer = peer;
  }

  /**
   * Submits a job in the caller's transaction, or immediately if there is none. Returns the same
   * response as a direct submission to the peer.
   */
  public Submission submit(JobRequest request) {
    if (!isInTransaction()) {
      prepareImmediateSubmission(request);
      return submitImmediately(request);
    }
    requireNoSuspendedCancellation(request);
    if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      throw new IllegalStateException("A job cannot be submitted in a read-only transaction.");
    }
    if (request.options().uniqueKey() != null) {
      transaction().use(Exclusive.UNIQUE_KEY);
    }
    request.options().predecessors().forEach(this::requireNoUniqueKeyInTransaction);
    return submitInTransaction(request);
  }

  private void requireNoUniqueKeyInTransaction(JobId predecessor) {
    Added job = transaction().jobs.get(predecessor);
    Assert.state(
        job == null || job.entry().spec().options().uniqueKey() == null,
        "A job cannot wait for a job of the same transaction that has a uniqueKey, because that one"
            + " is cancelled after the commit if it is a duplicate. Leave out the uniqueKey, or"
            + " submit both jobs after the commit.");
  }

  /** Must be called for a job that is submitted outside a transaction, before it is stored. */
  public void prepareImmediateSubmission(JobRequest request) {
    requireNoSuspendedCancellation(request);
    awaitEarlierJobs(request);
  }

  /** Waits until the committed jobs that the new job must follow are in the store. */
  void awaitEarlierJobs(JobRequest request) {}

  /**
   * Refuses a unique key if a transaction around the caller's, as with {@code REQUIRES_NEW}, will
   * cancel a job. See {@link Exclusive}.
   */
  private void requireNoSuspendedCancellation(JobRequest request) {
    Assert.state(
        request.options().uniqueKey() == null
            || !suspendedCancellations.containsValue(Thread.currentThread()),
        Exclusive.ADVICE);
  }

  /**
   * Applies a change after the caller's transaction has committed, in call order.
   *
   * @throws IllegalStateException if it is a cancellation, and the transaction has used a unique
   *     key
   */
  public void defer(Change change) {
    if (change.operation() == Operation.CANCEL_JOB) {
      transaction().use(Exclusive.CANCELLATION);
    }
    transaction().changes.add(change);
  }

  /**
   * Whether a schedule will exist after the commit; empty if the transaction has not changed it.
   */
  public Optional<Boolean> scheduleExistsAfterCommit(String name) {
    return transaction().changes.reversed().stream()
        .filter(it -> it.operation() != Operation.CANCEL_JOB && it.target().equals(name))
        .findFirst()
        .map(latest -> latest.operation() != Operation.DELETE_SCHEDULE);
  }

  Submission submitImmediately(JobRequest request) {
    return peer.submit(request);
  }

  abstract Submission submitInTransaction(JobRequest request);

  /** Called after a commit, while the caller still holds its connection. It must not block. */
  abstract void committed(List<Added> jobs);

  /** Whether a job is not in the store yet, but may still be committed or relayed to it. */
  public boolean isPending(JobId job) {
    return open.containsKey(job);
  }

  /**
   * Waits briefly if a committed job is being written to the store, so that its submitter can find
   * it.
   */
  public void awaitArrival(JobId job) {}

  /** Waits like {@link #awaitArrival} for all jobs that have been committed so far. */
  public void awaitArrivals() {}

  /** Whether the calling thread has submitted this job in a transaction that is still open. */
  public boolean awaitsCommitOfCaller(JobId job) {
    return Thread.currentThread().equals(open.get(job));
  }

  /** Records a job as part of the caller's transaction. */
  void add(Added job) {
    open.put(job.entry().job(), Thread.currentThread());
    transaction().jobs.put(job.entry().job(), job);
    if (job.key() != null) {
      transaction().byKey.put(job.key().value(), job);
    }
  }

  /** Whether a job was submitted in the caller's transaction. */
  boolean isInCurrentTransaction(JobId job) {
    return transaction().jobs.containsKey(job);
  }

  /** Returns the job with this idempotency key from the caller's transaction, if any. */
  Optional<Added> findInCurrentTransaction(JobRequest.Key key) {
    return Optional.ofNullable(transaction().byKey.get(key.value()));
  }

  /**
   * Returns a listener that tracks every transaction from its start. This is needed because Spring
   * still reports a transaction as active during {@code afterCommit}, although a job submitted at
   * that point would never be committed.
   */
  public TransactionExecutionListener listener() {
    return new TransactionExecutionListener() {
      @Override
      public void afterBegin(TransactionExecution execution, @Nullable Throwable failure) {
        if (failure != null) {
          return;
        }
        if (TransactionSynchronizationManager.isSynchronizationActive()) {
          transaction().isTracked = true;
        } else {
          unsynchronized.put(execution, Thread.currentThread());
        }
      }

      @Override
      public void afterCommit(TransactionExecution execution, @Nullable Throwable failure) {
        unsynchronized.remove(execution);
      }

      @Override
      public void afterRollback(TransactionExecution execution, @Nullable Throwable failure) {
        unsynchronized.remove(execution);
      }
    };
  }

  private Transaction transaction() {
    for (TransactionSynchronization known :
        TransactionSynchronizationManager.getSynchronizations()) {
      if (known instanceof Transaction own && own.isOf(this)) {
        return own;
      }
    }
    Transaction first = new Transaction();
    TransactionSynchronizationManager.registerSynchronization(first);
    return first;
  }

  private final class Transaction implements TransactionSynchronization, PriorityOrdered {
    private final SequencedMap<JobId, Added> jobs = new LinkedHashMap<>();
    private final Map<String, Added> byKey = new HashMap<>();

    private final List<Change> changes = new ArrayList<>();
    private final IdentityHashMap<Object, Savepoint> savepoints = new IdentityHashMap<>();
    private @Nullable Exclusive exclusive;
    private boolean isCommitted;

    /** Whether the listener has seen this transaction begin, so that its commit will be noticed. */
    private boolean isTracked;

    /** Null unless this is a transaction of the primary {@code DataSource}. */
    private final @Nullable ConnectionHolder connection;

    Transaction() {
      ConnectionHolder bound =
          dataSource == null ? null : SpringTransactions.managedConnection(dataSource);
      connection = bound == null || suspendedConnections.contains(bound) ? null : bound;
    }

    void use(Exclusive call) {
      Assert.state(exclusive == null || exclusive == call, Exclusive.ADVICE);
      exclusive = call;
    }

    @Override
    public void suspend() {
      Optional.ofNullable(connection).ifPresent(suspendedConnections::add);
      if (exclusive == Exclusive.CANCELLATION && !isCommitted) {
        suspendedCancellations.put(this, Thread.currentThread());
      }
    }

    @Override
    public void resume() {
      Optional.ofNullable(connection).ifPresent(suspendedConnections::remove);
      suspendedCancellations.remove(this);
    }

    @Override
    public void afterCommit() {
      isCommitted = true;
      applyChanges();
    }

    private void applyChanges() {
      for (Change change : changes) {
        try {
          change.action().run();
        } catch (RuntimeException failed) {
          LOG.error(
              "Failed to {} {} after its transaction had committed. Repeat that call.",
              change.operation().text,
              change.target(),
              failed);
        }
      }
      changes.clear();
    }

    boolean isOf(JobTransactions owner) {
      return JobTransactions.this == owner;
    }

    /** Runs before all of the application's callbacks, since those may submit or query jobs. */
    @Override
    public int getOrder() {
      return HIGHEST_PRECEDENCE;
    }

    @Override
    public void savepoint(Object savepoint) {
      savepoints.put(savepoint, new Savepoint(jobs.size(), changes.size(), exclusive));
    }

    /** Discards what was added since the savepoint. An unknown savepoint predates all of it. */
    @Override
    public void savepointRollback(Object savepoint) {
      Savepoint kept = savepoints.getOrDefault(savepoint, Savepoint.START);
      changes.subList(kept.changes(), changes.size()).clear();
      exclusive = kept.exclusive();
      while (jobs.size() > kept.jobs()) {
        Added undone = jobs.pollLastEntry().getValue();
        open.remove(undone.entry().job());
        if (undone.key() != null) {
          byKey.remove(undone.key().value());
        }
      }
    }

    @Override
    public void afterCompletion(int status) {
      try {
        if (status == STATUS_COMMITTED && !jobs.isEmpty()) {
          if (!isCommitted) {
            // These jobs were submitted after the commit. That went unnoticed because the
            // transaction manager is not a bean and so has no listener. Commit them now.
            new JdbcTemplate(requireNonNull(dataSource))
                .execute(
                    (Connection late) -> {
                      late.commit();
                      return true;
                    });
          }
          committed(List.copyOf(jobs.values()));
        }
        if (status == STATUS_COMMITTED) {
          // If the transaction manager is not a bean, changes from afterCommit callbacks are still
          // pending.
          applyChanges();
        }
      } finally {
        jobs.keySet().forEach(open::remove);
      }
    }
  }

  /**
   * Whether the caller is in an open transaction of the primary {@code DataSource}.
   *
   * @throws IllegalStateException if the caller is in any other open transaction
   */
  public boolean isInTransaction() {
    boolean isSynchronized = TransactionSynchronizationManager.isSynchronizationActive();
    if (!TransactionSynchronizationManager.isActualTransactionActive()) {
      Assert.state(
          isSynchronized || !unsynchronized.containsValue(Thread.currentThread()), CANNOT_JOIN);
      return false;
    }
    // After the commit, Spring clears the synchronization before it releases the connection.
    if (!isSynchronized || transaction().isCommitted) {
      return false;
    }
    if (transaction().connection != null) {
      return true;
    }
    Assert.state(
        !transaction().isTracked && SpringTransactions.isInAfterCommitCallback(), CANNOT_JOIN);
    return false;
  }
}
