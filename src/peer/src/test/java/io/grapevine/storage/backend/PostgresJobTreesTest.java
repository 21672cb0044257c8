package io.grapevine.storage.backend;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.JobId;
import io.grapevine.storage.sql.TestPostgres;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class PostgresJobTreesTest extends JobTreesContract {
  private final String url = TestPostgres.freshUrl();

  @Override
  String url() {
    return url;
  }

  @Test
  void lockedChildHoldsUpNeitherTheDeletionOfOthersNorNewJobs() throws SQLException {
    tend();
    JobId parent = split(echoes(3));
    assertResult(parent, "[1,2,3]");
    try (Connection operator = DriverManager.getConnection(url);
        var statement = operator.createStatement()) {
      operator.setAutoCommit(false);
      statement.execute("SELECT 1 FROM grapevine.jobs WHERE parent IS NOT NULL LIMIT 1 FOR UPDATE");
      assertThat(peer.coordination.delete(List.of(parent))).containsExactly(parent);
      await(() -> rows("jobs") == 1);
      assertResult(split(""), "[]");
      operator.rollback();
    }
    await(() -> rows("children") == 0 && rows("jobs") == 1);
  }
}
