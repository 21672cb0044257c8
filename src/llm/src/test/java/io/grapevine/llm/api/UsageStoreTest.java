package io.grapevine.llm.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.llm.api.UsageStore.Use;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.UnreliableConnections;
import io.grapevine.testing.Databases;
import java.nio.file.Path;
import java.time.LocalDate;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UsageStoreTest {
  @AutoClose private final Database database = Databases.inMemory("llm");

  @Test
  void usageCountsOnceThoughItsCommitIsRepeated(@TempDir Path directory) {
    UnreliableConnections unreliable = new UnreliableConnections();
    DatabaseConfig config = DatabaseConfig.of("jdbc:sqlite:" + directory.resolve("store.db"));
    try (Database file = Database.open(config, unreliable::around)) {
      file.migrate("llm");
      UsageStore usage = new UsageStore(file);
      Use use = new Use("a", "v", "m", 1, 2, 3);

      unreliable.breakNext(UnreliableConnections.Fault.AFTER, 1);
      usage.add(LocalDate.EPOCH, use);
      file.writer().submit(_ -> {}).join();

      assertThat(usage.since(LocalDate.EPOCH, null)).containsExactly(use);
    }
  }

  @Test
  void usageAddsUpByDayAndClient() {
    UsageStore usage = new UsageStore(database);
    LocalDate day = LocalDate.of(2026, 3, 1);
    usage.add(day.minusDays(UsageStore.DAYS_KEPT), new Use("old", "v", "m", 1, 1, 1));
    usage.add(day.minusDays(1), new Use("a", "v", "m", 1, 2, 3));
    usage.add(day, new Use("a", "v", "m", 1, 20, 30));
    usage.add(day, new Use("a", "v", "m", 1, 200, 300));
    usage.add(day, new Use("b", "v", "m", 1, 0, 0));
    database.writer().submit(_ -> {}).join();
    assertThat(usage.since(day, "a")).containsExactly(new Use("a", "v", "m", 2, 220, 330));
    assertThat(usage.since(LocalDate.EPOCH, null))
        .containsExactly(new Use("a", "v", "m", 3, 222, 333), new Use("b", "v", "m", 1, 0, 0));
  }
}
