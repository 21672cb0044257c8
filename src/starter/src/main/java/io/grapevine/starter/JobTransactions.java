package io.grapevine.starter;

import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.peer.PeerCoordination;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.core.PriorityOrdered;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Enlists job submissions in the application's transactions, so that a job exists only if its
 * transaction commits. {@link DirectInsertion} is used if the store is in the application's
 * database, and {@link TransactionalOutbox} otherwise. Thread-safe.
 */
abstract sealed class JobTransactions permits DirectInsertion, TransactionalOutbox {
  final DataSource dataSource;
  final PeerCoordination peer;

  /** The jobs in open transactions, each with the thread that submitted it. */
  private final Map<JobId, Thread> open = new ConcurrentHashMap<>();

  /**
   * A job submitted in a transaction. It may since have been rolled back to a savepoint that Spring
   * does not manage.
   *
   * @param afterCommit a callback that notifies the store of the job after the commit
   */
  record Added(JobEvent.Submitted entry, JobRequest.@Nullable Key key, Runnable afterCommit) {}

  JobTransactions(DataSource dataSource, PeerCoordination peer) {
    this.dataSource = dataSource;
    this.peer = peer;
  }

  /**
   * Submits a job in the caller's transaction, or immediately if no transaction includes the
   * application's database. Returns the same response as a direct submission to the peer.
   */
  Submission submit(JobRequest request) {
    if (!isInTransaction()) {
      return submitImmediately(request);
    }
    if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      throw new IllegalStateException("A job cannot be submitted in a read-only transaction.");
    }
    return submitInTransaction(request);
  }

  Submission submitImmediately(JobRequest request) {
    return peer.submit(request);
  }

  abstract Submission submitInTransaction(JobRequest request);

  /**
   * Called after a commit, while the caller still holds its connection. It may wait for the store
   * only if the jobs are too large to keep in memory.
   */
  abstract void committed(List<Added> jobs);

  /** Whether a job is not in the store yet, but may still be committed or relayed to it. */
  boolean isPending(JobId job) {
    return open.containsKey(job);
  }

  /**
   * Waits briefly if a committed job is being written to the store, so that its submitter can find
   * it.
   */
  void awaitArrival(JobId job) {}

  /** Waits like {@link #awaitArrival} for all jobs that have been committed so far. */
  void awaitArrivals() {}

  /** Whether the calling thread has submitted this job in a transaction that is still open. */
  boolean awaitsCommitOfCaller(JobId job) {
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
   * Returns a listener that tracks every commit. This is needed because Spring still reports the
   * transaction as active during {@code afterCommit}, although a job submitted at that point would
   * never be committed.
   */
  TransactionExecutionListener commitListener() {
    return new TransactionExecutionListener() {
      @Override
      public void beforeCommit(TransactionExecution execution) {
        if (TransactionSynchronizationManager.isSynchronizationActive()) {
          var _ = transaction();
        }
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

    /** The number of jobs at each savepoint. */
    private final IdentityHashMap<Object, Integer> savepoints = new IdentityHashMap<>();

    private boolean isCommitted;

    @Override
    public void afterCommit() {
      isCommitted = true;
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
      savepoints.put(savepoint, jobs.size());
    }

    /** Discards the jobs added since the savepoint. An unknown savepoint predates the first job. */
    @Override
    public void savepointRollback(Object savepoint) {
      while (jobs.size() > savepoints.getOrDefault(savepoint, 0)) {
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
            new JdbcTemplate(dataSource)
                .execute(
                    (Connection late) -> {
                      late.commit();
                      return true;
                    });
          }
          committed(List.copyOf(jobs.values()));
        }
      } finally {
        jobs.keySet().forEach(open::remove);
      }
    }
  }

  /**
   * Whether this thread's statements are part of a transaction.
   *
   * @throws IllegalStateException if that cannot be determined
   */
  boolean isInTransaction() {
    // After the commit, Spring clears the synchronization before it releases the connection.
    if (!TransactionSynchronizationManager.isActualTransactionActive()
        || !TransactionSynchronizationManager.isSynchronizationActive()
        || transaction().isCommitted) {
      return false;
    }
    boolean isBound =
        TransactionSynchronizationManager.hasResource(
            dataSource instanceof TransactionAwareDataSourceProxy proxy
                ? requireNonNull(proxy.getTargetDataSource())
                : dataSource);
    Connection connection = DataSourceUtils.getConnection(dataSource);
    try {
      if (!isBound && !connection.getAutoCommit()) {
        throw new IllegalStateException(
            "This transaction may not include the primary DataSource, so the job might never be"
                + " committed. Submit it in a transaction on that DataSource, or outside a"
                + " transaction.");
      }
      return !connection.getAutoCommit();
    } catch (SQLException broken) {
      throw new DataAccessResourceFailureException("The connection is broken", broken);
    } finally {
      DataSourceUtils.releaseConnection(connection, dataSource);
    }
  }
}
