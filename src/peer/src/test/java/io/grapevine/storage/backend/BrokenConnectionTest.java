package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.StoredJobs.submitted;
import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.testing.JobSamples.job;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.job.JobEvent;
import io.grapevine.job.data.Digest;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.UnreliableConnections;
import io.grapevine.storage.sql.UnreliableConnections.Fault;
import io.grapevine.testing.Intakes;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The connection breaks at the worst moments: at a commit, before and after it took effect. */
@Tag("slow")
class BrokenConnectionTest {
  private static final JobRequest.Key KEY = new JobRequest.Key("k", Digest.of(new byte[] {1}));

  @TempDir Path directory;
  private final UnreliableConnections unreliable = new UnreliableConnections();
  private Database database;
  private SqlJobStore store;

  @BeforeEach
  void open() {
    openWith(Duration.ofMillis(300));
  }

  private void openWith(Duration patience) {
    DatabaseConfig config =
        new DatabaseConfig(
            "jdbc:sqlite:" + directory.resolve("store.db"),
            null,
            null,
            null,
            4,
            patience,
            32_768,
            128L << 20,
            null);
    database = Database.open(config, unreliable::around);
    store = JobStores.open(database, StoredJobs.SELF, StoredJobs.CONFIG, InstantSource.system());
  }

  @AfterEach
  void close() {
    unreliable.mend();
    store.close();
    database.close();
  }

  @Test
  void writeWhoseCommitIsUncertainIsRepeatedWithoutEffect() {
    close();
    openWith(Duration.ofMinutes(1));
    int number = 0;
    for (Fault fault : Fault.values()) {
      number++;
      JobRequest.Key key = new JobRequest.Key("k" + number, Digest.of(new byte[] {1}));
      unreliable.breakNext(fault, 1);
      assertThat(Intakes.admit(store, submitted(number), key, null).join())
          .isInstanceOf(Submission.Accepted.class);
      List<JobEvent> expected = new ArrayList<>(List.of(submitted(number)));
      for (JobEvent event : StoredJobs.success(number, content("done"))) {
        unreliable.breakNext(fault, 1);
        store.append(event, event instanceof JobEvent.Concluded ? content("done") : null).join();
        expected.add(event);
      }
      assertThat(
              new JobTables(StoredJobs.SELF, database, InstantSource.system())
                  .find(job(number))
                  .orElseThrow()
                  .history()
                  .subList(1, expected.size()))
          .isEqualTo(expected.subList(1, expected.size()));
      assertThat(store.health()).isEqualTo(JobStore.Health.FINE);
    }
  }

  @Test
  void storeFailsDuringALongOutageAndRecoversFromTheDatabase() {
    Intakes.admit(store, submitted(1), KEY, null).join();
    List<JobEvent> later = StoredJobs.success(1, content("done"));
    store.append(later.get(0), null).join();
    unreliable.breakNext(Fault.AFTER, Integer.MAX_VALUE);
    assertThatThrownBy(() -> store.append(later.get(1), null).join())
        .hasCauseInstanceOf(StoreAccessException.class);
    assertThat(store.health().works()).isFalse();
    assertThat(store.health().detail()).isNotBlank();
    assertThatThrownBy(() -> Intakes.admit(store, submitted(2), null, null).join())
        .hasCauseInstanceOf(StoreAccessException.class);
    unreliable.mend();
    assertThatThrownBy(() -> store.append(later.get(2), null).join())
        .as("nothing is kept behind a gap")
        .hasCauseInstanceOf(StoreAccessException.class);
    Intakes.admit(store, submitted(3), null, null).join();
    assertThat(store.health()).isEqualTo(JobStore.Health.FINE);
    List<JobEvent> stored =
        store.unfinished().stream()
            .filter(history -> history.getFirst().job().equals(job(1)))
            .findFirst()
            .orElseThrow();
    assertThat(stored)
        .as("its commit did take effect")
        .containsExactly(submitted(1), later.get(0), later.get(1));
    store.append(later.get(2), null).join();
    assertThat(store.history(job(1))).hasSize(4);
  }

  @Test
  void admissionThatFailedBeforeTheCommitIsNotStored() {
    unreliable.breakNext(Fault.BEFORE, Integer.MAX_VALUE);
    var admission = Intakes.admit(store, submitted(1), KEY, null);
    var entry = store.append(StoredJobs.refused(1), null);
    assertThatThrownBy(admission::join).hasCauseInstanceOf(StoreAccessException.class);
    assertThatThrownBy(entry::join)
        .as("an entry of a job that is not in the store")
        .hasCauseInstanceOf(StoreAccessException.class);
    unreliable.mend();
    assertThat(store.recall(KEY, submitted(1).spec()::withId)).isEmpty();
    assertThat(Intakes.admit(store, submitted(2), KEY, null).join())
        .isInstanceOf(Submission.Accepted.class);
    assertThat(store.find(job(1))).isEmpty();
  }
}
