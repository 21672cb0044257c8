package io.grapevine.storage.backend;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.storage.sql.TestSql;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class SqliteJobTreesTest extends JobTreesContract {
  @TempDir Path directory;

  @Override
  String url() {
    return "jdbc:sqlite:" + directory.resolve("store.db");
  }

  @Test
  void retryWritesTwoRowsForEachItemThatItReuses() throws Exception {
    tend();
    failing.add("2");
    int items = 300;
    JobId batch = batch("1\n".repeat(items) + "2\n", JobOptions.builder());
    ended(batch);
    long ofRun = rowsWritten();

    assertThat(ended(mend(batch, JobOptions.DEFAULTS)).failure()).isNull();

    assertThat(rowsWritten() - ofRun).isBetween(2L * items, 5L * items / 2).isLessThan(ofRun / 3);
  }

  private long rowsWritten() {
    return database
        .call(it -> it.query(TestSql.of(it, "SELECT total_changes()"), (row, _) -> row.getLong(1)))
        .getFirst();
  }
}
