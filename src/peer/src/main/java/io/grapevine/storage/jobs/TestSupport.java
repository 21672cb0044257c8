package io.grapevine.storage.jobs;

import io.grapevine.storage.sql.Columns;

/** What the tests of applications may do to a store, and nothing else may. */
public final class TestSupport {
  private TestSupport() {}

  /** Ends every delay and backoff that is in the store now. */
  public static void makeScheduledJobsDue(SqlBackend backend) {
    long now = Columns.nanos(backend.clock.instant());
    String sql =
        "UPDATE jobs SET wake_at = ?, due_at = ? WHERE waits_for IN ('PREDECESSOR', 'TIME') AND"
            + " wake_at > ?";
    StoreFailures.join(backend.database().writer().submit(batch -> batch.add(sql, now, now, now)));
    backend.wake();
  }
}
