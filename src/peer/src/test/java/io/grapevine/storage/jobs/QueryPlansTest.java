package io.grapevine.storage.jobs;

import static io.grapevine.storage.jobs.StoredJobs.CONFIG;
import static io.grapevine.storage.jobs.StoredJobs.SELF;
import static io.grapevine.testing.JobSamples.START;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.JobId;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.RowMapperResultSetExtractor;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.test.util.ReflectionTestUtils;

/** No statement of the queue may become slower on SQLite because many jobs wait. */
@Tag("slow")
class QueryPlansTest {
  private static final String BACKLOG =
      """
      INSERT INTO jobs (id, client, type, status, submitted_at, content_size, waits_for, lane, due_at, timeout,
        wake_at, version, history)
      WITH RECURSIVE numbers(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 100000)
      SELECT CAST(printf('%016d', n) AS BLOB), 'ada', 'echo', 'QUEUED', n, 1, 'WORKER', 1, n, 1, n, 1, '' FROM numbers
      """;

  /** Reads all rows of the table or of an index, or builds a temporary index of them. */
  private static final Pattern SCAN =
      Pattern.compile(
          "^SCAN"
              + " (jobs|head|member|whole|successor|job_links|submissions|unique_jobs)\\b|AUTOMATIC");

  /** Reads all jobs that wait for the same reason. */
  private static final Pattern WHOLE_STATE = Pattern.compile("\\(waits_for.\\?\\)");

  private static final Pattern SORT = Pattern.compile("TEMP B-TREE FOR .*ORDER BY");

  @TempDir Path directory;
  private final Set<String> statements = new ConcurrentSkipListSet<>();

  @Test
  void noStatementScansTheJobsOrSortsALane() throws IOException {
    String url = "jdbc:sqlite:" + directory.resolve("store.db");
    try (Database database =
        Database.open(DatabaseConfig.of(url), real -> () -> recording(real.connect()))) {
      database.writer().submit(rows -> rows.execute(BACKLOG)).join();
      statements.clear();
      recordReads(database);
      JobTables tables = new JobTables(SELF, database, InstantSource.system());
      runRetention(database, tables);
      runOwners(database);
      names("jobs.sql").forEach(name -> statements.add(tables.sql(name)));

      assertThat(statements).hasSizeGreaterThan(40);
      // The first counts all waiting jobs, and the second reads only the first entry of each range.
      statements.removeAll(List.of(tables.sql("count_unfinished"), tables.sql("look")));
      assertThat(plan(database, tables.sql("count_unfinished")))
          .contains("SEARCH jobs USING COVERING INDEX jobs_waiting (waits_for>?)")
          .noneMatch(SCAN.asPredicate());
      assertThat(plan(database, tables.sql("look")))
          .filteredOn(SCAN.asPredicate().or(SORT.asPredicate()))
          .containsExactly("SCAN jobs USING INDEX jobs_cancelled");
      // This one sorts only the first few candidates of a key.
      statements.remove(tables.sql("next_of_keys"));
      assertThat(plan(database, tables.sql("next_of_keys")))
          .noneMatch(SCAN.asPredicate().or(WHOLE_STATE.asPredicate()))
          .filteredOn(SORT.asPredicate())
          .hasSize(1);
      // This one reads an index that has no waiting and no successful job.
      statements.remove(tables.sql("count_dead"));
      assertThat(plan(database, tables.sql("count_dead")))
          .filteredOn(SCAN.asPredicate())
          .containsExactly("SCAN jobs USING COVERING INDEX jobs_dead");
      // This one reads an index that has no waiting job.
      statements.remove(tables.sql("count_recent_ends"));
      assertThat(plan(database, tables.sql("count_recent_ends")).getFirst())
          .contains("COVERING INDEX jobs_finished");
      // This one reads the first entries of an index that has only successes with large payloads.
      assertThat(plan(database, tables.sql("next_payloads")))
          .containsExactly("SEARCH jobs USING INDEX jobs_with_payload (outcome=?)");
      // These read no table, and sort only the new keys.
      statements.removeAll(List.of(tables.sql("insert_key"), tables.sql("take_keys")));
      // This one sorts only the uses of one key.
      statements.remove(tables.sql("key_use"));
      assertThat(plan(database, tables.sql("key_use"))).noneMatch(step -> step.startsWith("SCAN"));
      var isUnbounded = SCAN.asPredicate().or(WHOLE_STATE.asPredicate()).or(SORT.asPredicate());
      assertThat(statements)
          .filteredOn(sql -> plan(database, sql).stream().anyMatch(isUnbounded))
          .map(sql -> sql + plan(database, sql))
          .isEmpty();
    }
  }

  @Test
  void statementOnFilesScansTheirUsesOnlyIfItIsPeriodicAndThenOnce() throws IOException {
    try (Database database = Database.open(DatabaseConfig.of(Database.MEMORY))) {
      SqlJobFiles files = new SqlJobFiles(database, InstantSource.system());
      for (String name : names("files.sql")) {
        assertThat(plan(database, files.sql(name)))
            .as(name)
            .noneMatch(
                Pattern.compile("^SCAN (jobs|top|child|callbacks|fan_outs)|AUTOMATIC")
                    .asPredicate())
            .filteredOn(Pattern.compile("^SCAN (file_uses|used)").asPredicate())
            .hasSize(name.matches("any_use|spent_uses|accounts|next_to_evict") ? 1 : 0);
      }
    }
  }

  /** The names in a file of statements, except those of parts of statements. */
  static List<String> names(String resource) throws IOException {
    try (InputStream file = requireNonNull(JobTables.class.getResourceAsStream(resource))) {
      return Pattern.compile("-- name: (\\w+)")
          .matcher(new String(file.readAllBytes(), UTF_8))
          .results()
          .map(found -> found.group(1))
          .filter(
              name ->
                  !name.matches(
                      "readable|not_needed_by_retry|is_mine|uncounted_parents|select_ended|uses|files|in_an_hour|usable|lock_present|unused"))
          .toList();
    }
  }

  private static void runRetention(Database database, JobTables tables) {
    try (SqlJobStore store = JobStores.open(database, SELF, CONFIG, InstantSource.system())) {
      for (int number = 1; number <= 2; number++) {
        store.admit(StoredJobs.inBatch(number, 1), null, null).join();
        store.append(StoredJobs.refused(number), null).join();
      }
    }
    JobStoreConfig none = JobStores.config(CONFIG.keptFor(), 0, 0, CONFIG.lease());
    List<JobId> deleted = new ArrayList<>();
    Retention retention =
        new Retention(
            database,
            tables,
            new QueueCounts(tables, database.reads()),
            none,
            InstantSource.fixed(START),
            deleted::add);
    retention.apply();
    assertThat(deleted).hasSize(1);
    assertThat(retention.bytesSparedFor("ada")).isZero();
  }

  private static void runOwners(Database database) {
    Owners owners = new Owners(SELF, database.dialect(), CONFIG.lease());
    database
        .writer()
        .submit(
            rows -> {
              owners.hasOthers(rows);
              owners.gone(rows);
            })
        .join();
  }

  private static List<String> plan(Database database, String sql) {
    // The arguments are left unbound, which only a plain statement allows.
    return database
        .writer()
        .call(
            rows -> {
              try (Statement statement = rows.connection().createStatement();
                  ResultSet steps = statement.executeQuery("EXPLAIN QUERY PLAN " + sql)) {
                return new RowMapperResultSetExtractor<>(
                        (row, _) -> String.valueOf(row.getString("detail")))
                    .extractData(steps);
              }
            })
        .join();
  }

  private void recordReads(Database database) {
    DataSource pool = (DataSource) requireNonNull(ReflectionTestUtils.getField(database, "pool"));
    DataSource recorded =
        new DelegatingDataSource(pool) {
          @Override
          public Connection getConnection() throws SQLException {
            return recording(super.getConnection());
          }
        };
    ReflectionTestUtils.setField(database, "reads", JdbcClient.create(recorded));
  }

  private Connection recording(Connection connection) {
    return (Connection)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Connection.class},
            (_, method, arguments) -> {
              if (method.getName().equals("prepareStatement")
                  && arguments[0] instanceof String sql
                  && !sql.startsWith("PRAGMA")) {
                statements.add(sql);
              }
              try {
                return method.invoke(connection, arguments);
              } catch (InvocationTargetException failed) {
                throw failed.getCause();
              }
            });
  }
}
