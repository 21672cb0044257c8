package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.JobStores.relay;
import static io.grapevine.storage.backend.JobStores.storageOf;
import static io.grapevine.storage.backend.StoredJobs.SELF;
import static io.grapevine.storage.backend.StoredJobs.refused;
import static io.grapevine.storage.backend.StoredJobs.submitted;
import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.job;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.job.Concurrency;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.maintenance.QueueCounts;
import io.grapevine.storage.maintenance.Retention;
import io.grapevine.storage.queue.Promotion;
import io.grapevine.storage.rows.HistoryText;
import io.grapevine.storage.rows.JobInserts;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.TestPostgres;
import io.grapevine.storage.sql.TestSql;
import io.grapevine.testing.Intakes;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A row that an operator has locked holds up no unrelated job, and gets its turn after the lock.
 */
@Tag("slow")
class PostgresLockedRowsTest {
  private static final InstantSource CLOCK = InstantSource.fixed(START.plus(Duration.ofDays(1)));
  private static final String READY = "waits_for = 'WORKER'";
  private static final JobStoreConfig BY_AGE =
      JobStores.config(Duration.ZERO, 20, 1 << 20, StoredJobs.CONFIG.lease());

  private Database database;
  private SqlJobStore store;
  private JobTables tables;
  private Connection operator;

  @BeforeEach
  void open() throws SQLException {
    String url = TestPostgres.freshUrl();
    database = Database.open(DatabaseConfig.of(url));
    store = JobStores.open(database, SELF, StoredJobs.CONFIG, CLOCK);
    tables = new JobTables(SELF, database, CLOCK);
    operator = DriverManager.getConnection(url);
    operator.setAutoCommit(false);
  }

  @AfterEach
  void close() throws SQLException {
    // Nothing is open if the test was skipped for lack of PostgreSQL.
    if (database != null) {
      operator.close();
      store.close();
      database.close();
    }
  }

  @Test
  void lockedHeadOfAConcurrencyKeyIsNotOvertakenAndHoldsUpNoOtherKey() throws SQLException {
    for (int number = 1; number <= 3; number++) {
      Intakes.enqueue(store, keyed(number, "a"), null).join();
    }
    promote();
    assertThat(jobs(READY)).containsExactly(job(1));
    String end =
        "UPDATE jobs SET waits_for = NULL, outcome = 'FAILED', finished_at = 1 WHERE " + READY;
    database.writer().submit(rows -> rows.execute(TestSql.of(rows, end))).join();
    Intakes.enqueue(store, keyed(4, "b"), null).join();

    lock(2);
    promote();
    promote();
    assertThat(jobs(READY)).containsExactly(job(4));

    operator.rollback();
    promote();
    assertThat(jobs(READY)).containsExactly(job(2), job(4));
  }

  @Test
  void lockedPredecessorBlocksOnlyItsOwnSuccessor() throws SQLException {
    finish(submitted(1), 1);
    finish(submitted(2), 2);
    relay(store, submitted(3, "ada", options -> options.afterAny(List.of(job(1)))), null);
    relay(store, submitted(4, "ada", options -> options.afterAny(List.of(job(2)))), null);

    lock(1);
    promote();
    assertThat(jobs(READY)).containsExactly(job(4));

    operator.rollback();
    promote();
    assertThat(jobs(READY)).containsExactly(job(3), job(4));
  }

  @Test
  void successorsOfALockedJobAreAcceptedAndStarveNoLaterArrival() throws SQLException {
    finish(submitted(1), 1);
    finish(submitted(2), 2);
    lock(1);
    List<JobEvent.Submitted> moreThanOnePass =
        IntStream.range(100, 700)
            .mapToObj(i -> submitted(i, "ada", options -> options.afterAny(List.of(job(1)))))
            .toList();

    assertThat(Intakes.enqueueAll(store, moreThanOnePass).join()).hasSize(600);
    relay(store, submitted(700, "ada", options -> options.afterAny(List.of(job(2)))), null);
    assertThat(List.of(promote(), promote(), promote()))
        .as("passes follow each other only until all arrivals were tried")
        .containsExactly(true, true, false);
    assertThat(jobs(READY)).containsExactly(job(700));

    operator.rollback();
    assertThat(List.of(promote(), promote())).containsExactly(true, false);
    assertThat(jobs(READY)).hasSize(601);
  }

  @Test
  void lockedOldJobIsLeftForALaterPassOfRetention() throws SQLException {
    finish(submitted(1), 1);
    finish(submitted(2), 2);

    lock(1);
    assertThat(keptAfterRetention(BY_AGE)).containsExactly(job(1));

    operator.rollback();
    assertThat(keptAfterRetention(BY_AGE)).isEmpty();
  }

  @Test
  void deletionWaitsForABriefLockOnAnEarlierJobOfItsSeries() throws Exception {
    finishSeries();
    finish(submitted(3), 3);
    lock(1);

    var deletion = CompletableFuture.supplyAsync(() -> store.delete(List.of(job(2), job(3))));
    // The unrelated job disappears with the first transaction, which has found the series locked.
    await().pollInterval(Duration.ofMillis(5)).until(() -> !jobs("TRUE").contains(job(3)));
    operator.rollback();

    assertThat(deletion.get(1, TimeUnit.MINUTES)).containsExactlyInAnyOrder(job(1), job(2), job(3));
    assertThat(jobs("TRUE")).isEmpty();
  }

  @Test
  void deletionKeepsTheWholeSeriesIfALockStays() throws Exception {
    finishSeries();
    lock(1);

    var deletion = CompletableFuture.supplyAsync(() -> store.delete(List.of(job(2))));

    assertThat(deletion.get(1, TimeUnit.MINUTES)).isEmpty();
    assertThat(jobs("TRUE")).containsExactly(job(1), job(2));
  }

  @Test
  void successorInsertedInTheTransactionOfAPromotionPassIsPromotedByTheNextPass() {
    finish(submitted(1), 1);
    var entry = submitted(2, "ada", options -> options.afterAny(List.of(job(1))));
    var row = new JobInserts.Row(Job.submitted(entry), HistoryText.line(0, entry), null, false);

    database
        .writer()
        .call(
            rows -> {
              new JobInserts(tables).insertArrival(rows, row);
              return new Promotion(rows, tables, CLOCK.instant()).run();
            })
        .join();
    promote();

    assertThat(jobs(READY)).containsExactly(job(2));
  }

  private static JobEvent.Submitted keyed(int number, String key) {
    return submitted(number, "ada", options -> options.concurrency(new Concurrency(key, 1)));
  }

  private void finish(JobEvent.Submitted job, int number) {
    Intakes.admit(store, job, null, null).join();
    store.append(refused(number), null).join();
  }

  /** Stores the dead job 1 and its dead retry, job 2. */
  private void finishSeries() {
    finish(submitted(1), 1);
    finish(submitted(2, "ada", options -> options.retryOf(job(1))), 2);
  }

  private void lock(int number) throws SQLException {
    try (var statement =
        operator.prepareStatement("SELECT 1 FROM grapevine.jobs WHERE id = ? FOR UPDATE")) {
      statement.setBytes(1, Columns.id(job(number)));
      statement.execute();
    }
  }

  private boolean promote() {
    return database
        .writer()
        .call(rows -> new Promotion(rows, tables, CLOCK.instant()).run())
        .join()
        .hasMore();
  }

  private List<JobId> keptAfterRetention(JobStoreConfig config) {
    new Retention(
            database,
            tables,
            (QueueCounts) store.queue(),
            config,
            CLOCK,
            storageOf(store).cache::remove)
        .apply();
    return jobs("TRUE");
  }

  private List<JobId> jobs(String condition) {
    return TestSql.reads(database)
        .sql("SELECT id FROM jobs WHERE " + condition + " ORDER BY id")
        .query(JobTables::id)
        .list();
  }
}
