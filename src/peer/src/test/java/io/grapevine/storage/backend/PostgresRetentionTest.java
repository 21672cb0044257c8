package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.JobStores.storageOf;
import static io.grapevine.storage.backend.StoredJobs.refused;
import static io.grapevine.storage.backend.StoredJobs.submitted;
import static io.grapevine.testing.JobSamples.job;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.TestPostgres;
import io.grapevine.testing.Intakes;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class PostgresRetentionTest extends RetentionTest {
  private final String url = TestPostgres.freshUrl();

  @Override
  String url() {
    return url;
  }

  @Test
  void jobThatAnotherRequesterDeletesLeavesTheCache() {
    JobStoreConfig keepNone = JobStores.config(Duration.ZERO, 20, 1 << 20, LEASE);
    Intakes.admit(store, submitted(1), null, null).join();
    store.append(refused(1), null).join();
    InstantSource later =
        InstantSource.offset(InstantSource.fixed(JobSamples.START), LONG.plus(LONG));

    try (Database second = Database.open(DatabaseConfig.of(url));
        SqlJobStore other = JobStores.open(second, JobSamples.peer(2), keepNone, later)) {
      storageOf(other).maintenance.retention().apply();

      assertThat(store.findAll(List.of(job(1)))).isEmpty();
      await().until(() -> store.find(job(1)).isEmpty());
    }
  }
}
