package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.JobStores.storageOf;
import static io.grapevine.storage.backend.StoredJobs.CONFIG;
import static io.grapevine.storage.backend.StoredJobs.SELF;
import static io.grapevine.testing.JobSamples.START;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.JobId;
import io.grapevine.ledger.OutcomeQuery;
import io.grapevine.network.wire.OutcomeCodec;
import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.ledger.SqlOutcomeLedger;
import io.grapevine.storage.maintenance.FileRetention;
import io.grapevine.storage.maintenance.QueueCounts;
import io.grapevine.storage.maintenance.Retention;
import io.grapevine.storage.queue.Owners;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.Dialect;
import io.grapevine.storage.sql.Statements;
import io.grapevine.storage.sql.TestSql;
import io.grapevine.testing.Intakes;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.RowMapperResultSetExtractor;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.test.util.ReflectionTestUtils;
import org.sqlite.ProgressHandler;
import org.sqlite.SQLiteConnection;

/** No statement may become slower on SQLite because many jobs wait or are kept. */
@Tag("slow")
class QueryPlansTest {
  private static final String BACKLOG =
      """
      INSERT INTO jobs (id, client, type, status, submitted_at, content_size, waits_for, lane, due_at, timeout,
        wake_at, version, history)
      WITH RECURSIVE numbers(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 100000)
      SELECT CAST(printf('%016d', n) AS BLOB), 'ada', 'echo', 'QUEUED', n, 1, 'WORKER', 1, n, 1, n, 1, '' FROM numbers
      """;

  /** Jobs with one status. Those that have ended have the given worker. */
  private static final String KEPT =
      """
      INSERT INTO jobs (id, client, type, status, outcome, finished_at, worker, submitted_at, content_size, lane, due_at,
        timeout, wake_at, version, history)
      WITH RECURSIVE numbers(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 20000)
      SELECT unhex(printf('%016x%016x', 1, n)), 'ada', 'echo', :status, nullif(:status, 'QUEUED'), iif(:status = 'QUEUED', NULL, n),
        iif(:status = 'QUEUED', NULL, :worker), n, 1, 1, n, 1, n, 1, '' FROM numbers
      """;

  /** Reads all rows of the table or of an index, or builds a temporary index of them. */
  private static final Pattern SCAN =
      Pattern.compile(
          "^SCAN"
              + " (jobs|head|member|whole|successor|job_links|submissions|unique_jobs|job_keys|callbacks)\\b|AUTOMATIC");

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
      database.writer().submit(rows -> rows.execute(TestSql.of(rows, BACKLOG))).join();
      statements.clear();
      recordReads(database);
      JobTables tables = new JobTables(SELF, database, InstantSource.system());
      runRetention(database, tables);
      runOwners(database);
      names("rows/jobs.sql").forEach(name -> statements.add(tables.sql(name).text()));

      assertThat(statements).hasSizeGreaterThan(40);
      // The first counts all waiting jobs, and the second reads only the first entry of each range.
      statements.removeAll(
          List.of(tables.sql("count_unfinished").text(), tables.sql("queue_state").text()));
      assertThat(plan(database, tables.sql("count_unfinished").text()))
          .contains("SEARCH jobs USING COVERING INDEX jobs_waiting (waits_for>?)")
          .noneMatch(SCAN.asPredicate());
      assertThat(plan(database, tables.sql("queue_state").text()))
          .filteredOn(SCAN.asPredicate().or(SORT.asPredicate()))
          .containsExactly("SCAN jobs USING INDEX jobs_cancelled");
      // This one sorts only the first few candidates of a key.
      statements.remove(tables.sql("next_of_keys").text());
      assertThat(plan(database, tables.sql("next_of_keys").text()))
          .noneMatch(SCAN.asPredicate().or(WHOLE_STATE.asPredicate()))
          .filteredOn(SORT.asPredicate())
          .hasSize(1);
      // This one sorts only the chosen jobs.
      statements.remove(tables.sql("lock_chosen").text());
      assertThat(plan(database, tables.sql("lock_chosen").text()))
          .noneMatch(SCAN.asPredicate().or(WHOLE_STATE.asPredicate()));
      // This one reads only the dead jobs.
      assertThat(plan(database, tables.sql("count_dead").text()).getFirst())
          .endsWith("INDEX jobs_listed (<expr>=?)");
      // This one reads only the recent ends of each client.
      assertThat(plan(database, tables.sql("count_recent_ends").text()))
          .contains(
              "SEARCH jobs USING COVERING INDEX jobs_finished (outcome=? AND client=? AND"
                  + " unprotected=? AND finished_at>?)");
      // This one reads only the protected jobs of each client.
      assertThat(plan(database, tables.sql("count_protected").text()))
          .contains(
              "SEARCH jobs USING COVERING INDEX jobs_finished (outcome=? AND client=? AND"
                  + " unprotected=? AND finished_at>?)");
      // This one continues where the previous portion has ended, and sorts only its sums.
      statements.remove(tables.sql("count_finished").text());
      assertThat(plan(database, tables.sql("count_finished").text()))
          .noneMatch(SCAN.asPredicate())
          .containsOnlyOnce("USE TEMP B-TREE FOR ORDER BY")
          .endsWith("USE TEMP B-TREE FOR ORDER BY")
          .contains(
              "SEARCH jobs USING COVERING INDEX jobs_finished"
                  + " ((outcome,client,unprotected,finished_at)>(?,?,?,?))");
      // This one reads the last entry of an index.
      statements.remove(tables.sql("highest_id").text());
      assertThat(plan(database, tables.sql("highest_id").text())).noneMatch(SORT.asPredicate());
      // This one reads the first entries of an index that has only successes with large payloads.
      assertThat(plan(database, tables.sql("next_payloads").text()))
          .containsExactly("SEARCH jobs USING INDEX jobs_with_payload (outcome=?)");
      // This one sorts only the first entries of two ranges.
      statements.remove(tables.sql("oldest_finished").text());
      assertThat(plan(database, tables.sql("oldest_finished").text()))
          .noneMatch(SCAN.asPredicate())
          .anyMatch(
              step ->
                  step.contains(
                      "jobs_finished (outcome=? AND client=? AND unprotected=? AND finished_at>?"))
          .anyMatch(
              step ->
                  step.contains(
                      "jobs_cancelled_retries (kept_as=? AND client=? AND unprotected=? AND"
                          + " finished_at>?"));
      // This one sorts only the jobs of one series.
      statements.remove(tables.sql("finish_retry").text());
      assertThat(plan(database, tables.sql("finish_retry").text()))
          .noneMatch(SCAN.asPredicate())
          .anyMatch(step -> step.contains("jobs_by_series (series=?"));
      // These read no table, and sort only the new keys.
      statements.removeAll(
          List.of(tables.sql("insert_key").text(), tables.sql("take_keys").text()));
      // This one sorts only the uses of one key.
      statements.remove(tables.sql("key_use").text());
      assertThat(plan(database, tables.sql("key_use").text()))
          .noneMatch(step -> step.startsWith("SCAN"));
      var isUnbounded = SCAN.asPredicate().or(WHOLE_STATE.asPredicate()).or(SORT.asPredicate());
      assertThat(statements)
          .filteredOn(sql -> plan(database, sql).stream().anyMatch(isUnbounded))
          .map(sql -> sql + plan(database, sql))
          .isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "files/files.sql",
        "parents/trees.sql",
        "rows/series.sql",
        "queue/order.sql",
        "queue/queues.sql",
        "schedules/schedules.sql",
        "sql/blobs.sql"
      })
  void otherStatementScansNoTableThatGrowsWithTheJobs(String file) throws IOException {
    Statements all = TestSql.statements(file, Dialect.SQLITE);
    // These have few rows, or are read from their beginning up to a limit.
    String small =
        "given|json_each|CONSTANT|next|head|upward|afresh|below|uncounted|timed|ended|cancelled|found|queues|file_accounts|changed_jobs|changed_files|jobs"
            + " USING INDEX jobs_cancelled_parents|schedules USING (COVERING )?INDEX"
            + " schedules_annotated";
    Pattern scan = Pattern.compile("^SCAN (?!(" + small + ")\\b)|AUTOMATIC");
    try (Database database = Database.open(DatabaseConfig.of(Database.MEMORY))) {
      assertThat(names(file))
          // Only PostgreSQL runs these two.
          .filteredOn(name -> !name.matches("protect|require"))
          // The first is only a part of others, the second runs for a new schedule, and the third
          // has a test of its own.
          .filteredOn(
              name ->
                  !(file.equals("schedules/schedules.sql") && name.matches("select|count|outlook")))
          .allSatisfy(
              name ->
                  assertThat(plan(database, all.get(name).text()))
                      .as(name)
                      .noneMatch(
                          file.equals("files/files.sql")
                              ? scan.asPredicate().or(SORT.asPredicate())
                              : scan.asPredicate()));
    }
  }

  @Test
  void scheduleOutlookQueryReadsOnlyTheNextDueAndTheStuckSchedules() {
    String outlook =
        TestSql.statements("schedules/schedules.sql", Dialect.SQLITE).get("outlook").text();
    try (Database database = Database.open(DatabaseConfig.of(Database.MEMORY))) {
      assertThat(outlook).contains("ORDER BY next_run_at LIMIT 1");
      assertThat(plan(database, outlook))
          .filteredOn(step -> step.contains("schedules") || SORT.matcher(step).find())
          .satisfiesExactly(
              first -> assertThat(first).contains("INDEX schedules_by_time"),
              stuck -> assertThat(stuck).contains("INDEX schedules_stuck"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"SUCCEEDED", "FAILED", "QUEUED"})
  void polledListReadsLittleMoreThanItsPage(String status) {
    try (Database database = Database.open(DatabaseConfig.of(Database.MEMORY))) {
      database
          .writer()
          .submit(
              rows -> rows.execute(database.sql(KEPT).with("status", status).with("worker", SELF)))
          .join();

      assertThat(PolledList.all(database))
          // No index tells the retrying jobs from the other waiting ones.
          .filteredOn(list -> !(list.name().equals("retrying") && status.equals("QUEUED")))
          .allSatisfy(
              list ->
                  assertThat(instructions(database, list))
                      .as("%s", plan(database, list.sql()))
                      .isLessThan(10_000));
    }
  }

  @Test
  void listOfOutcomesIsReadInTheOrderOfAnIndex() {
    try (Database database = Database.open(DatabaseConfig.of(Database.MEMORY))) {
      recordReads(database);
      try (var ledger = SqlOutcomeLedger.open(database, 100, _ -> true, OutcomeCodec::read)) {
        statements.clear();
        var _ = ledger.page(new OutcomeQuery(Long.MAX_VALUE, 50));

        assertThat(statements)
            .isNotEmpty()
            .allSatisfy(
                sql -> assertThat(plan(database, sql)).allMatch(step -> step.startsWith("SEARCH")));
      }
    }
  }

  @Test
  void largeStoreIsNotCountedAgainWhileIdleUntilAnHourHasPassed() {
    try (Database database =
        Database.open(
            DatabaseConfig.of(StoreDump.url(directory)), real -> () -> recording(real.connect()))) {
      database
          .writer()
          .submit(
              rows ->
                  rows.execute(database.sql(KEPT).with("status", "FAILED").with("worker", SELF)))
          .join();
      recordReads(database);
      AtomicReference<Instant> now = new AtomicReference<>(Instant.EPOCH.plusSeconds(1));
      InstantSource clock = () -> requireNonNull(now.get());
      JobTables tables = new JobTables(SELF, database, clock);
      JobStoreConfig config =
          JobStores.config(Duration.ofDays(1), 100_000, 1 << 20, CONFIG.lease());
      Retention retention =
          new Retention(
              database, tables, new QueueCounts(tables, database), config, clock, _ -> {});
      FileRetention files = JobStores.fileRetention(tables, config, clock);
      retention.apply();
      statements.clear();

      now.set(clock.instant().plus(Duration.ofMinutes(59)));
      retention.apply();
      var _ = files.apply();
      assertThat(statements)
          .containsOnly(
              tables.files().sql("is_review_due").text(), tables.files().sql("accounts").text());

      now.set(clock.instant().plus(Duration.ofMinutes(2)));
      retention.apply();
      assertThat(statements)
          .contains(tables.sql("count_finished").text(), tables.sql("count_keys").text());
    }
  }

  /** How many instructions of SQLite's virtual machine a list takes. */
  private static long instructions(Database database, PolledList list) {
    AtomicLong count = new AtomicLong();
    ProgressHandler counter =
        new ProgressHandler() {
          @Override
          protected int progress() {
            count.addAndGet(100);
            return 0;
          }
        };
    database
        .writer()
        .submit(
            rows -> {
              Connection connection = rows.connection().unwrap(SQLiteConnection.class);
              ProgressHandler.setHandler(connection, 100, counter);
              var _ =
                  rows.query(TestSql.of(rows, list.sql(), list.values().toArray()), JobTables::id);
              ProgressHandler.clearHandler(connection);
            })
        .join();
    return count.get();
  }

  /** The names in a file of statements, except those of parts of statements. */
  static List<String> names(String resource) throws IOException {
    try (InputStream file =
        requireNonNull(JobTables.class.getResourceAsStream("/io/grapevine/storage/" + resource))) {
      return Pattern.compile("-- name: (\\w+)")
          .matcher(new String(file.readAllBytes(), UTF_8))
          .results()
          .map(found -> found.group(1))
          .filter(
              name ->
                  !name.matches(
                      "version|readable|has_no_pending_callback|is_no_source|is_finished_series|is_old|with_accounts|is_protected|has_spent_payload|series_of|with_same_list|is_mine|uncounted_parents|select_ended|uses|histories|in_an_hour|usable|lock_present|unused|order_columns|is_released|parent_is_out_of_space"))
          .toList();
    }
  }

  private static void runRetention(Database database, JobTables tables) {
    try (SqlJobStore store = JobStores.open(database, SELF, CONFIG, InstantSource.system())) {
      for (int number = 1; number <= 2; number++) {
        Intakes.admit(store, StoredJobs.inBatch(number, 1), null, null).join();
        store.append(StoredJobs.refused(number), null).join();
      }
      assertThat(storageOf(store).callbacks().pending(Set.of(), Set.of(), 1)).isEmpty();
      assertThat(storageOf(store).callbacks().pendingByClient()).isEmpty();
    }
    JobStoreConfig none = JobStores.config(CONFIG.keptFor(), 0, 0, CONFIG.lease());
    List<JobId> deleted = new ArrayList<>();
    Retention retention =
        new Retention(
            database,
            tables,
            new QueueCounts(tables, database),
            none,
            InstantSource.fixed(START),
            deleted::add);
    retention.apply();
    assertThat(deleted).hasSize(1);
  }

  private static void runOwners(Database database) {
    Owners owners = new Owners(SELF, database, CONFIG.lease());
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
                        (row, _) -> row.getString("detail").replace("main.", ""))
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

  /** Leaves out pragmas, which read no table. The disk's gauge runs them by the wall clock. */
  private Connection recording(Connection connection) {
    return (Connection)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Connection.class},
            (_, method, arguments) -> {
              if (method.getName().equals("prepareStatement")
                  && arguments[0] instanceof String sql
                  && !sql.startsWith("PRAGMA")
                  && !sql.contains("FROM pragma_")) {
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
