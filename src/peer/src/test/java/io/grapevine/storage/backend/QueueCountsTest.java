package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.StoredJobs.SELF;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.queue.StoredQueue.Size;
import io.grapevine.job.JobSpec;
import io.grapevine.storage.maintenance.QueueCounts;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.TestSql;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.test.util.ReflectionTestUtils;

/** The store changes during a count, just before the statement with the given number. */
class QueueCountsTest {
  private static final JobSpec JOB = StoredJobs.submitted(1).spec();
  private static final Size ONE_JOB = new Size(1, JOB.payload().size());
  private static final String INSERT =
      """
      INSERT INTO jobs (id, client, type, status, submitted_at, content_size, waits_for, lane, due_at, timeout,
        wake_at, version, history)
      VALUES (randomblob(16), ?, 'echo', 'QUEUED', 1, ?, 'WORKER', 1, 1, 1, 1, 1, '')
      """;

  private Database database;
  private QueueCounts counts;
  private Runnable change = () -> {};
  private int statementsUntilChange;

  @BeforeEach
  void open(@TempDir Path directory) {
    database = Database.open(DatabaseConfig.of("jdbc:sqlite:" + directory.resolve("store.db")));
    JdbcClient real = (JdbcClient) requireNonNull(ReflectionTestUtils.getField(database, "reads"));
    JdbcClient reads =
        sql -> {
          if (--statementsUntilChange == 0) {
            change.run();
          }
          return real.sql(sql);
        };
    ReflectionTestUtils.setField(database, "reads", reads);
    counts = new QueueCounts(new JobTables(SELF, database, InstantSource.system()), database);
  }

  @AfterEach
  void close() {
    database.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void jobThatIsStoredDuringACountIsCountedOnce(int statement) {
    countWhile(statement, this::store);

    assertSize(ONE_JOB);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void jobThatEndsDuringACountIsSubtractedOnce(int statement) {
    store();
    countWhile(
        statement,
        () -> {
          write("DELETE FROM jobs");
          counts.changed(JOB, -1);
        });

    assertSize(Size.ZERO);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void jobOfAnotherRequesterThatIsClaimedDuringACountIsCountedOnce(int statement) {
    write(INSERT, JOB.client(), ONE_JOB.bytes());
    countWhile(statement, () -> write("UPDATE jobs SET owner = 'other', waits_for = NULL"));

    assertSize(ONE_JOB);
  }

  private void countWhile(int statement, Runnable during) {
    statementsUntilChange = statement;
    change = during;
    counts.byType(Instant.EPOCH);
  }

  private void store() {
    write(INSERT, JOB.client(), ONE_JOB.bytes());
    counts.changed(JOB, 1);
  }

  private void write(String sql, Object... parameters) {
    database.writer().submit(rows -> rows.execute(TestSql.of(rows, sql, parameters))).join();
  }

  private void assertSize(Size expected) {
    assertThat(List.of(counts.size(), counts.size(JOB.client()))).containsOnly(expected);
  }
}
