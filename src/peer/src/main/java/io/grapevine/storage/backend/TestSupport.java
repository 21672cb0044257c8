package io.grapevine.storage.backend;

import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.StoreFailures;

/** Store operations that are intended only for application tests. */
public final class TestSupport {
  private TestSupport() {}

  /** Makes all delayed jobs due immediately, including those in a backoff. */
  public static void makeScheduledJobsDue(SqlBackend backend) {
    String text =
        """
        UPDATE ${schema}.jobs SET wake_at = :now, due_at = :now
        WHERE waits_for IN ('PREDECESSOR', 'TIME') AND wake_at > :now
        """;
    Sql update = backend.database().sql(text).with("now", backend.tables.clock().instant());
    StoreFailures.join(backend.database().writer().submit(batch -> batch.add(update)));
    backend.queue.signals().wake();
  }
}
