package io.grapevine.coordination.peer;

import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class SqliteScheduledJobsTest extends ScheduledJobsContract {
  @TempDir Path directory;

  @Override
  Database database() {
    return Database.open(DatabaseConfig.of("jdbc:sqlite:" + directory.resolve("store.db")));
  }
}
