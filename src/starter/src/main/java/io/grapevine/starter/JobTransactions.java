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
 * Makes jobs part of the application's transactions, so that the commit decides whether they exist.
 * {@link DirectInsertion} does that if the store is in the application's database, and the {@link
 * TransactionalOutbox} if it is not. Safe for use by many threads.
 */
abstract sealed class JobTransactions permits DirectInsertion, TransactionalOutbox {
  final DataSource dataSource;
  final PeerCoordination peer;

  /** The jobs of open transactions, with the thread that has submitted them. */
  private final Map<JobId, Thread> open = new ConcurrentHashMap<>();

  /**
   * A job of a transaction. It may have been rolled back to a savepoint that Spring does not know.
   *
   * @param afterCommit a callback that tells the store of the job
   */
  record Added(JobEvent.Submitted entry, JobRequest.@Nullable Key key, Runnable afterCommit) {}

  JobTransactions(DataSource dataSource, PeerCoordination peer) {
    this.dataSource = dataSource;
    this.peer = peer;
  }

  /**
   * Submits a job with the caller's transaction, or at once if there is none that includes the
   * application's database. The answer is the one that the peer would give.
   */
  Submission submit(JobRequest request) {
    if (!isInTransaction()) {
      return submitAtOnce(request);
    }
    if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      throw new IllegalStateException("A job cannot be submitted in a read-only transaction.");
    }
    return submitInTransaction(request);
  }

  Submission submitAtOnce(JobRequest request) {
    return peer.submit(request);
  }

  abstract Submission submitInTransaction(JobRequest request);

  /** Runs after a commit, while the caller still has its connection. It must not wait. */
  abstract void committed(List<Added> jobs);

  /** Whether a job is not in the store, but may get there. */
  boolean isPending(JobId job) {
    return open.containsKey(job);
  }

  /**
   * Waits briefly if a committed job is just entering the store, so that its submitter finds it.
   */
  void awaitArrival(JobId job) {}

  /** Whether the calling thread has submitted this job in a transaction that is still open. */
  boolean awaitsCommitOfCaller(JobId job) {
    return Thread.currentThread().equals(open.get(job));
  }

  /** Notes a job of the caller's transaction. */
  void add(Added job) {
    open.put(job.entry().job(), Thread.currentThread());
    transaction().jobs.put(job.entry().job(), job);
    if (job.key() != null) {
      transaction().byKey.put(job.key().value(), job);
    }
  }

  /** Whether a job was submitted in the caller's transaction. */
  boolean isOfTransaction(JobId job) {
    return transaction().jobs.containsKey(job);
  }

  /** The job of the caller's transaction that has this key. */
  Optional<Added> ofTransaction(JobRequest.Key key) {
    return Optional.ofNullable(transaction().byKey.get(key.value()));
  }

  /**
   * Watches each commit. In {@code afterCommit}, Spring still shows the transaction as active,
   * although nothing would commit a job that joins it.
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

    /**
     * Before the application's own callbacks, whatever their order, since they may submit or ask
     * for jobs.
     */
    @Override
    public int getOrder() {
      return HIGHEST_PRECEDENCE;
    }

    @Override
    public void savepoint(Object savepoint) {
      savepoints.put(savepoint, jobs.size());
    }

    /** A savepoint that is unknown here was set before the first job. */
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
            // These jobs came after the commit of a manager that is no bean, and so has no
            // listener.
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
   * Whether the statements of this thread are part of a transaction.
   *
   * @throws IllegalStateException if that cannot be told
   */
  boolean isInTransaction() {
    // After the commit, Spring ends the synchronization before it gives the connection back.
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
            "This transaction may not include the primary DataSource, so nothing might commit the"
                + " job. Submit it in a transaction of that DataSource, or outside any.");
      }
      return !connection.getAutoCommit();
    } catch (SQLException broken) {
      throw new DataAccessResourceFailureException("The connection is broken", broken);
    } finally {
      DataSourceUtils.releaseConnection(connection, dataSource);
    }
  }
}
