package io.grapevine.storage.jobs;

import static io.grapevine.testing.CoordinationSamples.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.journal.JobJournalContract;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.testing.CoordinationSamples;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class MemoryJobJournalTest extends JobJournalContract {
  private final Database database = Database.open(DatabaseConfig.of(Database.MEMORY));
  private final JobJournal opened =
      JobStores.open(database, SELF, StoredJobs.CONFIG, InstantSource.system());

  @Override
  protected JobJournal journal() {
    return opened;
  }

  @AfterEach
  void closeDatabase() {
    opened.close();
    database.close();
  }

  @Test
  void journalInMemoryIsNotDurable() {
    assertThat(opened.isDurable()).isFalse();
  }

  @Test
  void journalInMemoryIsReadWhileItIsWritten() {
    CompletableFuture<Void> writing =
        CompletableFuture.runAsync(
            () -> {
              for (int number = 1; number <= 200; number++) {
                opened.admit(CoordinationSamples.submitted(number), null, null).join();
              }
            },
            Thread::startVirtualThread);
    while (!writing.isDone()) {
      opened.list(StoredJobs.query(null, null, null, null, null, Map.of()));
    }

    writing.join();
    assertThat(opened.unfinished()).hasSize(200);
  }
}
