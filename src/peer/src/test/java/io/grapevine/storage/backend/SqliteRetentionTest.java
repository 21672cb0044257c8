package io.grapevine.storage.backend;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.files.DiskGauge;
import io.grapevine.files.DiskSpace;
import io.grapevine.job.JobId;
import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.sql.TestSql;
import io.grapevine.testing.Intakes;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.test.util.ReflectionTestUtils;

@Tag("slow")
class SqliteRetentionTest extends RetentionTest {
  @TempDir Path directory;

  @Override
  String url() {
    return "jdbc:sqlite:" + directory.resolve("store.db");
  }

  /** PostgreSQL has no counterpart, because its own vacuum deals with free space. */
  @Test
  void fileShrinksWhenMuchOfItIsFree() {
    database
        .writer()
        .submit(
            rows -> {
              try (var statement = rows.connection().createStatement()) {
                statement.execute("CREATE TABLE heap (content BLOB)");
                for (int i = 0; i < 200; i++) {
                  statement.execute("INSERT INTO heap VALUES (randomblob(100000))");
                }
                statement.execute("DELETE FROM heap");
              }
            })
        .join();
    long before = pages("freelist_count");
    assertThat(before).isGreaterThan(4_000);
    long transactions = database.writer().stats().groups();
    apply(JobStores.config(LONG, 20, 1 << 20, LEASE));
    assertThat(database.writer().stats().groups() - transactions).isLessThan(10);
    assertThat(pages("freelist_count")).isLessThan(2_600);
    assertThat(pages("page_count")).isLessThan(before);
  }

  @Test
  void releasedSuccessIsDeletedOnlyWhenTheDiskIsShort() {
    JobStoreConfig plenty = JobStores.config(LONG, 20, 1 << 20, LEASE);
    for (int number = 1; number <= 2; number++) {
      Intakes.admit(store, StoredJobs.submitted(number), null, null).join();
      succeed(number);
    }
    JobId released = StoredJobs.submitted(2).job();
    store.release(List.of(released));
    assertThat(apply(plenty)).isEmpty();

    DiskSpace nearlyFull = new DiskSpace(200 << 20, 1 << 30);
    ReflectionTestUtils.setField(database, "gauge", new DiskGauge(() -> nearlyFull));
    JobTreesContract.await(() -> database.diskSpace().equals(nearlyFull));

    assertThat(apply(plenty)).containsExactly(released);
  }

  private long pages(String pragma) {
    return TestSql.reads(database)
        .sql("PRAGMA " + pragma)
        .query((row, number) -> row.getLong(1))
        .single();
  }
}
