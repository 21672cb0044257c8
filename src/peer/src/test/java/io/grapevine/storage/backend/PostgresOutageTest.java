package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.StoredJobs.submitted;
import static io.grapevine.testing.JobSamples.job;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.PostgresServer;
import io.grapevine.testing.Intakes;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The server is stopped while it is used, and comes back. */
@Timeout(120)
@Tag("slow")
class PostgresOutageTest {
  private static final Duration LEASE = Duration.ofMillis(600);

  @Test
  void storeFailsWhileTheServerIsDownAndRecovers() {
    PostgresServer server = PostgresServer.start();
    DatabaseConfig config =
        new DatabaseConfig(
            server.url("postgres"),
            null,
            null,
            null,
            4,
            Duration.ofMillis(200),
            32_768,
            128L << 20,
            null);
    JobStoreConfig bounds = JobStores.config(Duration.ofDays(9_999), 1_000, 1 << 20, LEASE);
    try (Database database = Database.open(config);
        SqlJobStore store =
            JobStores.open(database, StoredJobs.SELF, bounds, InstantSource.system())) {
      store.own(new Unconcerned());
      Intakes.admit(store, submitted(1), null, null).join();
      Intakes.admit(store, submitted(2), null, null).join();
      server.crash();
      assertThatThrownBy(() -> Intakes.admit(store, submitted(3), null, null).join())
          .hasCauseInstanceOf(StoreAccessException.class)
          .hasMessageContaining("store");
      assertThatThrownBy(() -> store.append(StoredJobs.refused(1), null).join())
          .hasCauseInstanceOf(StoreAccessException.class);
      assertThat(store.health().works()).isFalse();
      assertThat(store.health().detail())
          .isEqualTo(
              "the store 127.0.0.1:%d/postgres is unreachable or failing: Connection refused. Check"
                  + " that the server is running and reachable from this machine, and check its"
                  + " log.",
              server.port());
      assertThat(store.find(job(1))).as("what is under way is in memory").isPresent();
      assertThatThrownBy(() -> store.find(job(99))).isInstanceOf(StoreAccessException.class);
      server.startAgain();
      await().atMost(Duration.ofSeconds(30)).until(() -> store.health().works());
      assertThat(store.unfinished()).containsExactly(List.of(submitted(1)), List.of(submitted(2)));
      store.append(StoredJobs.refused(1), null).join();
      Intakes.admit(store, submitted(3), null, null).join();
      assertThat(store.find(job(99))).isEmpty();
    } finally {
      server.close();
    }
  }

  /** Alone on its database, and therefore never suspected by anybody. */
  private static final class Unconcerned implements JobStore.Ownership {
    @Override
    public boolean mayClaim() {
      return true;
    }

    @Override
    public void report(SchedulerEvent news) {
      assertThat(news).isNotInstanceOf(SchedulerEvent.Recovered.class);
    }

    @Override
    public void lost() {
      throw new AssertionError("there is nobody else");
    }

    @Override
    public void regained() {
      throw new AssertionError("there is nobody else");
    }
  }
}
