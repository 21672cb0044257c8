package io.grapevine.storage.sql;

import java.sql.SQLException;

/**
 * Advisory locks that provide mutual exclusion between the peers on a PostgreSQL store. They are
 * released at the end of the transaction. On SQLite, which has a single writer, they are no-ops.
 */
public enum StoreLock {
  /** Guards the promotion of waiting jobs. */
  PROMOTION,

  /**
   * Must be acquired before locking the row of a unique key or rate limit. A group commit locks
   * many such rows in arbitrary order, so two requesters could otherwise deadlock.
   */
  KEYS_AND_RATES,

  /** Guards appending to the ledger and trimming it. */
  LEDGER,

  /**
   * Guards the deletion of blob copies. Without it, two peers could each delete one of the last two
   * copies as redundant.
   */
  BLOBS;

  /** Acquires the lock, blocking until it is available. */
  public void acquire(WriteBatch batch) throws SQLException {
    if (batch.dialect() == Dialect.POSTGRESQL) {
      var _ = batch.exists(batch.sql("SELECT pg_advisory_xact_lock" + key()));
    }
  }

  /** Tries to acquire the lock without blocking, and returns whether it succeeded. */
  public boolean tryAcquire(WriteBatch batch) throws SQLException {
    return batch.dialect() == Dialect.SQLITE
        || batch.exists(batch.sql("SELECT 1 WHERE pg_try_advisory_xact_lock" + key()));
  }

  /**
   * Returns the lock key. It includes a table's OID, so that stores in different schemas use
   * different locks.
   */
  private String key() {
    return "((SELECT CAST(tableoid AS INTEGER) FROM ${schema}.grapevine_migrations ORDER BY module"
        + " LIMIT 1), "
        + name().hashCode()
        + ")";
  }
}
