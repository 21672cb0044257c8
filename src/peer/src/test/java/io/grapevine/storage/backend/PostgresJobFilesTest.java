package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.JobStores.storageOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.store.NewJob;
import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Digest;
import io.grapevine.storage.files.SqlJobFiles;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.TestPostgres;
import io.grapevine.storage.sql.TestSql;
import io.grapevine.testing.JobSamples;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class PostgresJobFilesTest extends JobFilesContract {
  private final String url = TestPostgres.freshUrl();

  @Override
  String url() {
    return url;
  }

  @Override
  List<Digest> copies() {
    assertThat(
            TestSql.reads(database)
                .sql("SELECT place FROM blob_parts WHERE copy_id NOT IN (SELECT id FROM blobs)")
                .query()
                .listOfRows())
        .isEmpty();
    return TestSql.reads(database)
        .sql("SELECT digest FROM blobs")
        .query((row, _) -> Columns.digest(row, "digest"))
        .list();
  }

  @Override
  void damage(Blob blob) {
    change(
        "UPDATE blob_parts SET part = substr(part, 2) FROM blobs WHERE id = copy_id AND digest = ?",
        (Object) blob.digest().toBytes());
  }

  @Override
  void expireProtection() {
    change("UPDATE blobs SET kept_until = 1 WHERE kept_until > 0");
  }

  @Test
  void transactionsOfAnApplicationLockNoSharedRowAndTheirDuplicatesAreDeleted()
      throws SQLException {
    JobId earlier = run("ada", "a", file("a"));
    try (Connection first = begin();
        Connection second = begin();
        Connection undone = begin()) {
      var _ =
          JobStores.storageOf(store)
              .intake()
              .add(first, List.of(new NewJob(waiting(1, file("a")), null)));
      var _ =
          JobStores.storageOf(store)
              .intake()
              .add(second, List.of(new NewJob(waiting(2, file("a")), null)));
      var _ =
          JobStores.storageOf(store)
              .intake()
              .add(undone, List.of(new NewJob(waiting(3, file("a")), null)));

      delete(run("ada", "a", file("a")));
      delete(earlier);
      assertThat(retain()).isEmpty();

      first.commit();
      second.commit();
      undone.rollback();
    }

    assertThat(stored()).containsExactly("a", "a");
    assertThat(retain()).containsExactly("a");
    assertThat(read(store.payload(JobSamples.job(1)).orElseThrow())).isEqualTo("a");
  }

  @Test
  void deletionSkipsAFileThatAnotherRequesterIsNaming() throws SQLException {
    Content kept = store.keep(JobSamples.job(1), file("a"));
    expireProtection();
    try (Connection other = begin()) {
      database.writeWith(
          other,
          batch ->
              storageOf(store)
                  .tables
                  .files()
                  .use(batch, waiting(1, kept).spec(), SqlJobFiles.Role.PAYLOAD, kept));

      assertThat(retain()).containsExactly("a");
      other.commit();
    }

    assertThat(read(kept)).isEqualTo("a");
  }

  @Test
  void copyThatACrashLeftIncompleteIsNotUsedAndIsDeleted() {
    var _ = store.keep(JobSamples.job(1), file("a"));
    change("UPDATE blobs SET complete = 0");
    change("DELETE FROM blob_parts WHERE place = 1");

    JobId job = run("ada", "a", file("a"));
    assertThat(retain()).containsExactly("a", "a");
    expireProtection();

    assertThat(retain()).containsExactly("a");
    assertThat(read(store.result(job).orElseThrow())).isEqualTo("a");
  }

  @Test
  void scanTurnsTheJitOffOnlyForItself() {
    String query = "SELECT source || ' ' || setting FROM pg_settings WHERE name = 'jit'";

    assertThat(database.scan(database.sql(query), (row, _) -> row.getString(1)))
        .containsExactly("session off");
    assertThat(TestSql.reads(database).sql(query).query(String.class).single())
        .doesNotStartWith("session");
  }

  private Connection begin() throws SQLException {
    Connection connection =
        DriverManager.getConnection(url + (url.contains("?") ? "&" : "?") + "socketTimeout=30");
    connection.setAutoCommit(false);
    return connection;
  }

  private void change(String sql, Object... values) {
    database.writer().submit(rows -> rows.add(TestSql.of(rows, sql, values))).join();
  }
}
