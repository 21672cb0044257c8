package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.JobStores.storageOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.job.WorkType;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.SqliteFile;
import io.grapevine.testing.Intakes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** What a store reports about work that does not run. */
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class StoreReportsTest {
  @Test
  void pendingWorkIsCountedWithoutChangingTheFile(@TempDir Path folder) throws Exception {
    Path file = folder.resolve("store.db");
    try (Database database = Database.open(DatabaseConfig.of("jdbc:sqlite:" + file));
        SqlJobStore store = open(database)) {
      Intakes.admit(store, StoredJobs.submitted(1), null, null).join();
      store.append(StoredJobs.refused(1), null).join();
      assertThat(SqliteFile.pendingWork(file)).isEmpty();
      Intakes.enqueue(store, StoredJobs.submitted(2), null).join();
    }
    byte[] before = Files.readAllBytes(file);

    assertThat(SqliteFile.pendingWork(file)).contains("unfinished jobs: 1, schedules: 0");
    assertThat(file).hasBinaryContent(before);
  }

  @Test
  void pauseIsReportedWhenItBeginsAndEnds(CapturedOutput log) {
    WorkType type = new WorkType("report");
    try (Database database = Database.open(DatabaseConfig.of(Database.MEMORY));
        SqlJobStore store = open(database)) {
      store.own(new RecordingOwner());
      storageOf(store).queues().setPaused(type, true);
      await().until(() -> log.getAll().contains("report is paused"));
      storageOf(store).queues().setPaused(type, false);
      await().until(() -> log.getAll().contains("report is resumed"));
    }
    assertThat(log).containsOnlyOnce("report is paused").containsOnlyOnce("report is resumed");
  }

  private static SqlJobStore open(Database database) {
    return JobStores.open(database, StoredJobs.SELF, StoredJobs.CONFIG, InstantSource.system());
  }
}
