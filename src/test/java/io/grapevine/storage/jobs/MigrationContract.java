package io.grapevine.storage.jobs;

import static io.grapevine.storage.jobs.StoredJobs.SELF;
import static io.grapevine.storage.jobs.StoredJobs.refused;
import static io.grapevine.storage.jobs.StoredJobs.submitted;
import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.UsageStore;
import io.grapevine.coordination.UsageStore.Use;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Digest;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.OutcomeEnvelope;
import io.grapevine.job.ReservationId;
import io.grapevine.ledger.LedgerEntry;
import io.grapevine.ledger.OutcomeLedger;
import io.grapevine.storage.ledger.SqlOutcomeLedger;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.Dialect;
import io.grapevine.testing.CoordinationSamples;
import java.io.IOException;
import java.io.InputStream;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.Test;

/** What was stored under the first version of the tables is there under the newest. */
abstract class MigrationContract {
  /** The address of a database that is empty. */
  abstract String url();

  abstract Dialect dialect();

  /** A literal of bytes, from hexadecimal digits. */
  abstract String bytes(String digits);

  @Test
  void storeOfTheFirstVersionIsReadable() throws Exception {
    String url = url();
    makeFirstVersion(url);
    try (Database database = Database.open(DatabaseConfig.of(url));
        SqlJobJournal journal =
            SqlJobJournal.open(database, SELF, StoredJobs.CONFIG, InstantSource.system())) {
      List<JobEvent> done =
          new ArrayList<>(List.of(submitted(8, Map.of("team", "a", "timeout", "b"))));
      done.addAll(StoredJobs.success(8, content("done")));
      JobTables stored = new JobTables(StoredJobs.SELF, database);
      assertThat(stored.fullHistory(job(8))).isEqualTo(done);
      assertThat(stored.fullHistory(job(9))).containsExactly(submitted(9), refused(9));
      assertThat(journal.unfinished()).hasSize(2).contains(List.of(submitted(1)));
      assertThat(journal.result(job(8))).contains(content("done"));
      assertThat(journal.payload(job(1))).contains(content("payload 1"));
      assertThat(
              journal
                  .list(StoredJobs.query(null, null, null, null, null, Map.of("team", "a")))
                  .jobs())
          .extracting(Job::id)
          .containsExactly(job(8));
      assertThat(journal.recall(new JobJournal.Key("order 9", Digest.of(new byte[] {1}))))
          .hasValueSatisfying(answer -> assertThat(answer).isInstanceOf(Submission.Repeated.class));
      assertThatUsageAddsUp(database);
      journal.append(refused(1), null).join();
      assertThat(journal.find(job(1)).map(Job::status)).contains(JobStatus.REFUSED);
    }
  }

  private static void assertThatUsageAddsUp(Database database) {
    UsageStore usage = new SqlUsageStore(database);
    LocalDate day = LocalDate.of(2026, 3, 1);
    usage.add(day.minusDays(UsageStore.DAYS_KEPT), new Use("old", "v", "m", 1, 1, 1));
    usage.add(day.minusDays(1), new Use("a", "v", "m", 1, 2, 3));
    usage.add(day, new Use("a", "v", "m", 1, 20, 30));
    usage.add(day, new Use("a", "v", "m", 1, 200, 300));
    usage.add(day, new Use("b", "v", "m", 1, 0, 0));
    database.writer().submit(_ -> {}).join();
    assertThat(usage.since(day, "a")).containsExactly(new Use("a", "v", "m", 2, 220, 330));
    assertThat(usage.since(LocalDate.EPOCH, null))
        .containsExactly(new Use("a", "v", "m", 3, 222, 333), new Use("b", "v", "m", 1, 0, 0));
  }

  @Test
  void runningJobOfTheFirstVersionIsContinued() throws Exception {
    String url = url();
    makeFirstVersion(url);
    try (Database database = Database.open(DatabaseConfig.of(url));
        SqlJobJournal journal =
            SqlJobJournal.open(database, SELF, StoredJobs.CONFIG, InstantSource.system())) {
      assertThat(journal.unfinished())
          .extracting(history -> history.getFirst().job())
          .contains(job(2));
      JobEvent resumed = new JobEvent.Resumed(job(2), START, SELF);

      journal.append(resumed, null).join();
      journal.append(refused(2), null).join();

      AttemptId attempt = new AttemptId(job(2), 1);
      assertThat(new JobTables(SELF, database).history(job(2)))
          .hasSize(6)
          .endsWith(
              new JobEvent.OfferAnnounced(job(2), START, 1),
              new JobEvent.Awarded(
                  job(2), START, attempt, peer(8), new ReservationId(42), List.of()),
              new JobEvent.AttemptStarted(job(2), START, attempt),
              resumed,
              refused(2));
    }
  }

  @Test
  void ledgerWithAHashChainIsReadable() throws Exception {
    String url = url();
    String blob = bytes("07");

    List<Outcome> outcomes =
        List.of(
            CoordinationSamples.refused(job(1), SELF), CoordinationSamples.refused(job(2), SELF));
    List<String> rows = new ArrayList<>();
    rows.add("INSERT INTO ledger_envelopes VALUES ('%s', 5, %s)".formatted(SELF, blob));
    for (int place = 0; place < outcomes.size(); place++) {
      String id = bytes(HexFormat.of().formatHex(Columns.id(outcomes.get(place).job())));
      rows.add(
          ("INSERT INTO ledger_entries VALUES ('%1$s', %2$d, %3$s, %3$s, 9, 5, %4$d, 0, %5$s,"
                  + " '%1$s', NULL, 'echo', 'REFUSED', NULL)")
              .formatted(SELF, 5 + place, blob, place, id));
    }
    make(url, "5", rows);

    try (Database database = Database.open(DatabaseConfig.of(url));
        OutcomeLedger ledger =
            SqlOutcomeLedger.open(
                database, SELF, 10, signed -> new OutcomeEnvelope(signed, outcomes))) {
      assertThat(ledger.find(SELF, job(2)))
          .contains(new LedgerEntry(6, Instant.ofEpochSecond(0, 9), outcomes.get(1), 5, 1, false));
      assertThat(ledger.stats().entries()).isEqualTo(2);
    }
  }

  private void makeFirstVersion(String url) throws SQLException, IOException {
    make(url, "1", rows());
  }

  private void make(String url, String version, List<String> rows) throws SQLException {
    Flyway.configure(MigrationContract.class.getClassLoader())
        .dataSource(url, null, null)
        .locations("classpath:db/migration")
        .placeholders(dialect().placeholders())
        .table("grapevine_schema")
        .target(version)
        .load()
        .migrate();
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement()) {
      for (String row : rows) {
        statement.execute(row);
      }
    }
  }

  private List<String> rows() throws IOException {
    try (InputStream file = MigrationContract.class.getResourceAsStream("store-v1.sql")) {
      assertThat(file).isNotNull();
      return new String(file.readAllBytes(), UTF_8)
          .lines()
          .filter(line -> line.startsWith("INSERT"))
          .map(line -> line.replaceAll("x'([0-9a-f]*)'", bytes("$1").replace("\\", "\\\\")))
          .toList();
    }
  }
}
