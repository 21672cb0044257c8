package io.grapevine.starter.transactions;

import static java.util.Objects.requireNonNull;

import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/** Answers two questions about the current transaction for which Spring has no public method. */
final class SpringTransactions {
  private SpringTransactions() {}

  /**
   * Returns the connection that a transaction manager has bound to this thread, if there is one.
   */
  static @Nullable ConnectionHolder managedConnection(DataSource dataSource) {
    Probe probe = new Probe(dataSource);
    // A JdbcTemplate also binds its connection in another manager's transaction, but that manager
    // does not commit it. Such a connection is only synchronized, whereas the one of a JDBC manager
    // has a transaction too, and the one of a JPA manager has neither mark.
    return TransactionSynchronizationManager.getResource(requireNonNull(probe.getDataSource()))
                instanceof ConnectionHolder bound
            && (probe.hasTransaction() || !bound.isSynchronizedWithTransaction())
        ? bound
        : null;
  }

  private static final class Probe extends DataSourceTransactionManager {
    Probe(DataSource dataSource) {
      super(dataSource);
    }

    boolean hasTransaction() {
      return isExistingTransaction(doGetTransaction());
    }
  }

  /**
   * Whether the caller is an {@code afterCommit} callback. Spring still reports the transaction as
   * active there, and a manager that is not a bean has no listener that could have seen the commit.
   */
  static boolean isInAfterCommitCallback() {
    String prefix = TransactionManager.class.getPackageName();
    return StackWalker.getInstance()
        .walk(frames -> frames.filter(it -> it.getClassName().startsWith(prefix)).findFirst())
        .filter(it -> it.getClassName().equals(TransactionSynchronizationUtils.class.getName()))
        .filter(it -> it.getMethodName().equals("invokeAfterCommit"))
        .isPresent();
  }
}
