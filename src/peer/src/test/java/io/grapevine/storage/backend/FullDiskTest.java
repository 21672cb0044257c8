package io.grapevine.storage.backend;

import static io.grapevine.testing.JobSamples.job;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.files.DiskGauge;
import io.grapevine.files.DiskSpace;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import io.grapevine.job.LogPiece;
import io.grapevine.scheduler.SchedulerEvent.Claimed;
import io.grapevine.scheduler.SchedulerEvent.Claimed.Rest;
import io.grapevine.scheduler.queue.Lanes;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.testing.Intakes;
import io.grapevine.testing.JobSamples;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.InstantSource;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.test.util.ReflectionTestUtils;

/** A file that may not grow any more is what a full disk looks like to SQLite. */
class FullDiskTest {
  private static final int PAYLOAD_BYTES = 50_000;

  @TempDir Path directory;
  private Database database;
  private SqlJobStore store;
  private volatile int pages = 100_000;

  @BeforeEach
  void open() {
    database =
        Database.open(
            DatabaseConfig.of("jdbc:sqlite:" + directory.resolve("store.db")),
            real -> () -> limited(real.connect()));
    store = JobStores.open(database, StoredJobs.SELF, StoredJobs.CONFIG, InstantSource.system());
  }

  @AfterEach
  void close() {
    store.close();
    database.close();
  }

  @Test
  void storeRefusesJobsWhileTheDiskIsFullAndRecovers() {
    mayHavePages(200);
    int number = 0;
    Throwable refusal = null;
    while (refusal == null && number < 1_000) {
      number++;
      try {
        Intakes.admit(store, large(number), null, null).join();
      } catch (CompletionException full) {
        refusal = full.getCause();
      }
    }
    assertThat(number).isBetween(5, 20);
    assertThat(refusal).isInstanceOf(StoreAccessException.class).hasMessageContaining("is full");
    assertThat(store.health().works()).isFalse();
    assertThat(store.health().detail()).contains("is full");
    JobTables tables = new JobTables(StoredJobs.SELF, database, InstantSource.system());
    for (int earlier = 1; earlier < number; earlier++) {
      assertThat(tables.payload(job(earlier))).contains(large(earlier).spec().payload());
      assertThat(tables.find(job(earlier)).orElseThrow().history()).hasSize(1);
    }
    assertThat(store.find(job(number))).isEmpty();
    int refused = number;
    assertThatThrownBy(() -> Intakes.admit(store, large(refused), null, null).join())
        .hasCauseInstanceOf(StoreAccessException.class);
    mayHavePages(100_000);
    Intakes.admit(store, large(number), null, null).join();
    assertThat(store.health()).isEqualTo(JobStore.Health.FINE);
    assertThat(store.unfinished()).hasSize(number);
  }

  @Test
  void logIsDroppedInsideTheReserve() {
    Intakes.admit(store, StoredJobs.submitted(1), null, null).join();
    AttemptId attempt = new AttemptId(job(1), 1);
    LogPiece kept = new LogPiece(4, JobSamples.content("kept").bytes());

    leaveMebibytesFree(129);
    store.logs().append(attempt, kept);
    leaveMebibytesFree(127);
    store.logs().append(attempt, new LogPiece(8, JobSamples.content("lost").bytes()));
    database.writer().submitNew(_ -> {}, 0).join();

    assertThat(store.logs().read(attempt, 0)).contains(kept);
  }

  @Test
  void waitingJobIsNotClaimedUntilTheDiskAllowsStarts() {
    RecordingOwner owner = new RecordingOwner();
    store.own(owner);
    Intakes.enqueue(store, StoredJobs.submitted(1), null).join();
    var claim = StoredJobs.claim(Lanes.of(StoredJobs.submitted(1).spec()), 1);

    leaveMebibytesFree(7);
    store.claim(claim);
    assertThat(owner.await(Claimed.class, it -> it.rest() == Rest.UNKNOWN).jobs()).isEmpty();

    leaveMebibytesFree(8);
    store.claim(claim);
    assertThat(owner.await(Claimed.class, it -> it.rest() != Rest.UNKNOWN).jobs()).hasSize(1);
  }

  private void leaveMebibytesFree(long mebibytes) {
    DiskSpace room = new DiskSpace(mebibytes << 20, 1 << 30);
    ReflectionTestUtils.setField(database, "gauge", new DiskGauge(() -> room));
    await().until(database::diskSpace, room::equals);
  }

  /** The writer's connections know the limit, and one that failed is replaced. */
  private void mayHavePages(int count) {
    pages = count;
    database.writer().submit(rows -> limited(rows.connection())).join();
  }

  private Connection limited(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      try (ResultSet limit = statement.executeQuery("PRAGMA max_page_count = " + pages)) {
        assertThat(limit.next()).isTrue();
        assertThat(limit.getInt(1)).isEqualTo(pages);
      }
    }
    return connection;
  }

  private static JobEvent.Submitted large(int number) {
    JobEvent.Submitted small = StoredJobs.submitted(number);
    JobSpec spec = small.spec();
    Content payload = Content.of("text/plain", new byte[PAYLOAD_BYTES]);
    return new JobEvent.Submitted(
        small.job(),
        small.at(),
        new JobSpec(spec.id(), spec.type(), payload, spec.options(), null, "ada"),
        small.requester());
  }
}
