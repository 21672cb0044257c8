package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.StoredJobs.CONFIG;
import static io.grapevine.storage.backend.StoredJobs.SELF;
import static io.grapevine.storage.backend.StoredJobs.refused;
import static io.grapevine.storage.backend.StoredJobs.submitted;
import static io.grapevine.testing.JobSamples.job;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.data.Bytes;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.testing.Intakes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class SqliteJobStoreTest extends SqlJobStoreContract {
  @TempDir Path directory;

  @Override
  String url() {
    return "jdbc:sqlite:" + directory.resolve("store.db");
  }

  @Test
  void findAllShowsNoOutcomeBeforeItsResultCanBeRead() {
    try (Database database =
        Database.open(DatabaseConfig.of("jdbc:sqlite:" + directory.resolve("own/store.db")))) {
      SqlJobStore store = JobStores.open(database, SELF, CONFIG, InstantSource.system());
      Intakes.admit(store, submitted(1), null, null).join();
      // Another store commits the outcome, so the first stays between that commit and its callback.
      SqlJobStore other = JobStores.open(database, SELF, CONFIG, InstantSource.system());
      assertThat(other.unfinished()).hasSize(1);
      other.append(refused(1), null).join();

      assertThat(store.unfinishedAmong(List.of(job(1)))).isEmpty();
      assertThat(store.findAll(List.of(job(1)))).containsExactly(store.find(job(1)).orElseThrow());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"changed", "truncated", "deleted"})
  void rangeOfAChangedLargeResultIsNotRead(String damage) {
    assertRangeIsNotReadAfter(
        database -> {
          Path file = database.folder().root().resolve(large(1).digest().hex());
          byte[] bytes = Files.readAllBytes(file);
          switch (damage) {
            case "changed" -> {
              bytes[3 * Bytes.MAX_PIECE]++;
              Files.write(file, bytes);
            }
            case "truncated" -> Files.write(file, Arrays.copyOf(bytes, bytes.length - 3));
            default -> Files.delete(file);
          }
        });
  }
}
