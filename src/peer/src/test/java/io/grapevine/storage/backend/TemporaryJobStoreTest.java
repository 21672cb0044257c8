package io.grapevine.storage.backend;

import static io.grapevine.testing.CoordinationSamples.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.store.JobStore;
import io.grapevine.coordination.store.JobStoreContract;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.testing.CoordinationSamples;
import io.grapevine.testing.Intakes;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class TemporaryJobStoreTest extends JobStoreContract {
  private final Database database = Database.open(DatabaseConfig.of(Database.MEMORY));
  private final JobStore opened =
      JobStores.open(database, SELF, StoredJobs.CONFIG, InstantSource.system());

  @Override
  protected JobStore store() {
    return opened;
  }

  @AfterEach
  void closeDatabase() {
    opened.close();
    database.close();
  }

  @Test
  void temporaryStoreIsNotDurable() {
    assertThat(opened.isDurable()).isFalse();
  }

  @Test
  void temporaryStoreIsReadWhileItIsWritten() {
    CompletableFuture<Void> writing =
        CompletableFuture.runAsync(
            () -> {
              for (int number = 1; number <= 200; number++) {
                Intakes.admit(opened, CoordinationSamples.submitted(number), null, null).join();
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
