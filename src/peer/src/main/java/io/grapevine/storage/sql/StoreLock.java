package io.grapevine.storage.sql;

import java.sql.SQLException;

/**
 * The advisory locks by which the peers on one PostgreSQL store take turns. Each ends with its
 * transaction. SQLite has one writer, so it needs none.
 */
public enum StoreLock {
  /** For moving waiting jobs on. */
  PROMOTION,

  /**
   * Taken before the row of any unique key or rate limit. A commit has those of many clients in any
   * order, so two requesters would otherwise deadlock.
   */
  KEYS_AND_RATES,

  /** For appending to the ledger and shortening it. */
  LEDGER,

  /**
   * For deleting copies of blobs, since two peers could otherwise each rely on the other's copy.
   */
  BLOBS;

  /** Waits for the lock. */
  public void acquire(WriteBatch batch) throws SQLException {
    if (batch.dialect() == Dialect.POSTGRESQL) {
      var _ = batch.exists(batch.sql("SELECT pg_advisory_xact_lock" + key()));
    }
  }

  /** Takes the lock unless another peer has it, and returns whether it was free. */
  public boolean tryAcquire(WriteBatch batch) throws SQLException {
    return batch.dialect() == Dialect.SQLITE
        || batch.exists(batch.sql("SELECT 1 WHERE pg_try_advisory_xact_lock" + key()));
  }

  /** A lock is named after a table, so stores in different schemas do not share it. */
  private String key() {
    return "((SELECT CAST(tableoid AS INTEGER) FROM ${schema}.grapevine_migrations ORDER BY module"
        + " LIMIT 1), "
        + name().hashCode()
        + ")";
  }
}
