package io.grapevine.storage.backend;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.store.NewJob;
import io.grapevine.storage.sql.TestPostgres;
import io.grapevine.storage.sql.TestSql;
import io.grapevine.testing.JobSamples;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;

class PostgresBucketFilesTest extends BucketFilesContract {
  private final String url = TestPostgres.freshUrl();

  @Override
  String url() {
    return url;
  }

  @Test
  void fileInTheTransactionOfAnApplicationStaysInTheDatabase() throws SQLException {
    try (Connection connection = DriverManager.getConnection(url)) {
      connection.setAutoCommit(false);
      var _ =
          JobStores.storageOf(store)
              .intake()
              .add(connection, List.of(new NewJob(waiting(1, file("a")), null)));
      connection.commit();
    }

    assertThat(retain()).containsExactly("a");
    assertThat(
            TestSql.reads(database)
                .sql("SELECT in_bucket FROM blobs")
                .query(Integer.class)
                .single())
        .isZero();
    assertThat(read(store.payload(JobSamples.job(1)).orElseThrow())).isEqualTo("a");
  }
}
