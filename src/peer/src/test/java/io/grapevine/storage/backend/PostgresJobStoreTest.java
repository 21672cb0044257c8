package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.JobStores.storageOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.scheduler.SchedulerEvent.Claimed;
import io.grapevine.scheduler.SchedulerEvent.LanesSeen;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.rows.JobInserts;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.GroupWriter;
import io.grapevine.storage.sql.TestPostgres;
import io.grapevine.storage.sql.TestSql;
import io.grapevine.storage.sql.Write;
import io.grapevine.testing.Intakes;
import io.grapevine.testing.JobSamples;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

@Tag("slow")
class PostgresJobStoreTest extends SqlJobStoreContract {
  private final String url = TestPostgres.freshUrl();

  @Override
  String url() {
    return url;
  }

  @Test
  void claimsDoNotReadTheClaimedJobsAgainWhileAnOldSnapshotKeepsTheirIndexEntries()
      throws SQLException {
    int jobs = 2_000;
    int claims = 200;
    JdbcClient sql = JdbcClient.create(new DriverManagerDataSource(url));
    try (Connection backup = DriverManager.getConnection(url);
        Statement snapshot = backup.createStatement();
        Database database = Database.open(DatabaseConfig.of(url).inSchema("backed_up"));
        SqlJobStore store =
            JobStores.open(
                database,
                StoredJobs.SELF,
                StoredJobs.CONFIG,
                InstantSource.fixed(JobSamples.START))) {
      snapshot.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1");
      IntStream.rangeClosed(1, jobs)
          .mapToObj(number -> Intakes.enqueue(store, StoredJobs.submitted(number), null))
          .toList()
          .forEach(CompletableFuture::join);
      RecordingOwner owner = new RecordingOwner();
      store.own(owner);
      long lane = owner.await(LanesSeen.class, _ -> true).lanes().getFirst().lane();

      for (int claim = 1; claim <= claims; claim++) {
        store.claim(StoredJobs.claim(lane, jobs / claims));
        JobId last = JobSamples.job(claim * jobs / claims);
        owner.await(
            Claimed.class, it -> it.jobs().getLast().history().getFirst().job().equals(last));
      }
    }

    // A session reports its statistics when it ends. Claims from the start would read jobs * claims
    // entries.
    String updates =
        "SELECT n_tup_upd FROM pg_stat_user_tables WHERE relid = 'backed_up.jobs'::regclass";
    String reads =
        "SELECT idx_tup_read FROM pg_stat_user_indexes WHERE indexrelid ="
            + " 'backed_up.jobs_waiting'::regclass";
    await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> sql.sql(updates).query(Integer.class).single() >= jobs);
    assertThat(sql.sql(reads).query(Integer.class).single()).isBetween(jobs, jobs * claims / 2);
  }

  @Test
  void uniqueKeysInOppositeOrdersDoNotDeadlock() {
    Database one = storageOf(reopened()).database();
    JobTables tables = new JobTables(StoredJobs.SELF, one, InstantSource.system());
    var waiters =
        TestSql.reads(one)
            .sql(
                "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND"
                    + " wait_event_type = 'Lock'")
            .query(Integer.class);
    AtomicInteger runs = new AtomicInteger();
    CompletableFuture<Void> hasFirstKey = new CompletableFuture<>();
    try (Database other = Database.open(DatabaseConfig.of(url))) {
      Write forwards =
          batch -> {
            runs.incrementAndGet();
            new JobInserts(tables).takeUniqueKeys(batch, List.of(withUniqueKey(1, "a")));
            if (hasFirstKey.complete(null)) {
              await().until(() -> waiters.single() > 0);
            }
            new JobInserts(tables).takeUniqueKeys(batch, List.of(withUniqueKey(2, "b")));
          };
      GroupWriter.Call<List<Map<JobId, JobId>>> backwards =
          batch -> {
            runs.incrementAndGet();
            return List.of(
                new JobInserts(tables).takeUniqueKeys(batch, List.of(withUniqueKey(3, "b"))),
                new JobInserts(tables).takeUniqueKeys(batch, List.of(withUniqueKey(4, "a"))));
          };
      var holders = hasFirstKey.thenCompose(_ -> other.writer().call(backwards));
      one.writer().submit(forwards).join();

      assertThat(holders.join())
          .containsExactly(
              Map.of(JobSamples.job(3), JobSamples.job(2)),
              Map.of(JobSamples.job(4), JobSamples.job(1)));
      assertThat(runs).as("the victim of a deadlock would run again").hasValue(2);
    }
  }

  @Test
  void overviewShowsReadableIdsTimesAndStates() {
    SqlJobStore store = reopened();
    JobEvent.Submitted job =
        StoredJobs.submitted(1, "ada", options -> options.labels(Map.of("team", "search")));
    Intakes.enqueue(store, job, null).join();

    assertThat(
            TestSql.reads(storageOf(store).database())
                .sql("SELECT * FROM job_overview WHERE labels ->> 'team' = 'search'")
                .query()
                .singleRow())
        .containsEntry("id", job.job().value())
        .containsEntry("status", "QUEUED")
        .containsEntry("submitter", "ada")
        .containsEntry("submitted_at", Timestamp.from(job.at().truncatedTo(ChronoUnit.MICROS)))
        .containsEntry("finished_at", null);
  }

  private static JobSpec withUniqueKey(int number, String key) {
    return StoredJobs.submitted(number, "ada", options -> options.uniqueKey(key)).spec();
  }

  @Test
  void jobWhoseWriteIsRejectedFailsWithAReason() {
    SqlJobStore store = reopened();
    Intakes.admit(store, StoredJobs.submitted(1), null, null).join();
    storageOf(store)
        .database()
        .writer()
        .submit(
            rows ->
                rows.execute(
                    TestSql.of(
                        rows,
                        "ALTER TABLE grapevine.jobs ADD CHECK (history NOT LIKE '%nobody came%')")))
        .join();

    assertThatThrownBy(() -> store.append(StoredJobs.refused(1), null).join())
        .hasCauseInstanceOf(StoreAccessException.class);

    assertThat(store.unfinished().getFirst().getLast().toString())
        .contains("FAILED", "rejected this job's data");
    assertThat(reopened().unfinished()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "UPDATE blob_parts SET part = substr(part, 2) WHERE place = ?",
        "DELETE FROM blob_parts WHERE place = ?",
        "UPDATE blobs SET size = size - ?",
        "DELETE FROM blobs WHERE size > ?"
      })
  void rangeOfAChangedLargeResultIsNotRead(String damage) {
    assertRangeIsNotReadAfter(_ -> change(damage, 3));
  }
}
