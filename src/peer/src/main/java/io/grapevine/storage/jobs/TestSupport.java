package io.grapevine.storage.jobs;

import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.StoreFailures;

/** What the tests of applications may do to a store, and nothing else may. */
public final class TestSupport {
  private TestSupport() {}

  /** Ends every delay and backoff that is in the store now. */
  public static void makeScheduledJobsDue(SqlBackend backend) {
    String text =
        """
        UPDATE ${schema}.jobs SET wake_at = :now, due_at = :now
        WHERE waits_for IN ('PREDECESSOR', 'TIME') AND wake_at > :now
        """;
    Sql update = backend.database().sql(text).with("now", backend.clock.instant());
    StoreFailures.join(backend.database().writer().submit(batch -> batch.add(update)));
    backend.wake();
  }
}
