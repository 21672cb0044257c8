package io.grapevine.storage.jobs;

import static io.grapevine.storage.jobs.JobStores.storageOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.Cron;
import io.grapevine.coordination.Queues;
import io.grapevine.coordination.Schedule;
import io.grapevine.job.Content;
import io.grapevine.job.JobEvent;
import io.grapevine.ledger.WorkRole;
import io.grapevine.scheduler.queue.Lanes;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.testing.JobSamples;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.core.io.ClassPathResource;

/**
 * Every later build must read the store of version 0.1, so the file with its dump never changes.
 */
class ReleasedStoreTest {
  private static final Schedule.Id NIGHTLY = new Schedule.Id("nightly", "ada");
  private static final Content RESULT = JobSamples.content("done");
  private static final JobEvent.Submitted WAITING =
      StoredJobs.submitted(
          3, "ada", options -> options.workers(Set.of(JobSamples.peer(5), JobSamples.peer(6))));

  @Test
  void storeOfTheFirstVersionIsRead(@TempDir Path folder) throws IOException, SQLException {
    String url = "jdbc:sqlite:" + folder.resolve("old.db");
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement()) {
      statement.executeUpdate(
          new ClassPathResource("store-0.1.sql", ReleasedStoreTest.class)
              .getContentAsString(UTF_8));
    }

    try (Database database = Database.open(DatabaseConfig.of(url));
        SqlJobStore store = open(database)) {
      assertThat(store.result(JobSamples.job(1))).contains(RESULT);
      assertThat(store.history(JobSamples.job(5)))
          .containsSequence(StoredJobs.rewarded(5, RESULT, 7));
      assertThat(storageOf(store).queues().rewards(WorkRole.WORKER))
          .isEqualTo(Map.of(JobSamples.peer(5), 7L));
      assertThat(storageOf(store).queues().all().values())
          .extracting(Queues.State::reward)
          .containsExactly(7L);
      assertThat(store.unfinished()).containsExactly(List.of(StoredJobs.submitted(2), award(2)));
      assertThat(store.payload(WAITING.job())).contains(WAITING.spec().payload());
      assertThat(
              database
                  .reads()
                  .sql("SELECT lane FROM jobs WHERE waits_for = 'WORKER'")
                  .query(Long.class)
                  .single())
          .isEqualTo(Lanes.of(WAITING.spec()));
      assertThat(storageOf(store).schedules().find(NIGHTLY).orElseThrow().definition()).isNotNull();
    }
  }

  private static JobEvent.Awarded award(int number) {
    return (JobEvent.Awarded) StoredJobs.success(number, RESULT).getFirst();
  }

  private static SqlJobStore open(Database database) {
    return JobStores.open(
        database, StoredJobs.SELF, StoredJobs.CONFIG, InstantSource.fixed(JobSamples.START));
  }

  /** Fills the store with this URL, so that a new release can add a dump of its own. */
  public static void main(String... url) {
    try (Database database = Database.open(DatabaseConfig.of(url[0]));
        SqlJobStore store = open(database)) {
      store.admit(StoredJobs.submitted(1), null, null).join();
      for (JobEvent event : StoredJobs.success(1, RESULT)) {
        store.append(event, event instanceof JobEvent.Concluded ? RESULT : null).join();
      }
      storageOf(store).queues().setReward(JobSamples.ECHO, 7);
      store.admit(StoredJobs.submitted(5), null, award(5)).join();
      store.appendAll(StoredJobs.rewarded(5, RESULT, 7), RESULT).join();
      store.admit(StoredJobs.submitted(2), null, award(2)).join();
      store.enqueue(WAITING, null).join();
      storageOf(store)
          .schedules()
          .put(
              NIGHTLY,
              Schedule.Origin.CLIENT,
              new Cron("0 3 * * *", ZoneOffset.UTC),
              StoredJobs.submitted(4),
              JobSamples.START,
              null);
    }
  }
}
