package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.JobStores.storageOf;
import static io.grapevine.storage.backend.StoredJobs.CONFIG;
import static io.grapevine.storage.backend.StoredJobs.SELF;
import static io.grapevine.storage.backend.StoredJobs.submitted;
import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.testing.JobSamples.job;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.schedule.Cron;
import io.grapevine.coordination.schedule.Schedule;
import io.grapevine.coordination.schedule.ScheduleStore;
import io.grapevine.coordination.store.JobPage;
import io.grapevine.coordination.store.JobQuery;
import io.grapevine.coordination.store.JobQuery.Scope;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.coordination.store.JobStoreContract;
import io.grapevine.files.Sweeps;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.LogPiece;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.job.data.Digest;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.rows.HistoryText;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.TestSql;
import io.grapevine.testing.Intakes;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What a store promises whose jobs outlive the process. */
abstract class SqlJobStoreContract extends JobStoreContract {
  private Optional<Database> database = Optional.empty();

  /** The address of this test's database, always the same. */
  abstract String url();

  @Override
  protected JobStore store() {
    return reopened();
  }

  SqlJobStore reopened() {
    database.ifPresent(Database::close);
    Database opened = Database.open(DatabaseConfig.of(url()));
    database = Optional.of(opened);
    return JobStores.open(opened, SELF, CONFIG, InstantSource.system());
  }

  @AfterEach
  void closeDatabase() {
    database.ifPresent(Database::close);
  }

  @Test
  void pageOfLargeJobsEndsEarlyAndItsCursorReachesTheRest() {
    SqlJobStore store = reopened();
    Map<String, String> labels = new HashMap<>();
    IntStream.range(0, 32).forEach(n -> labels.put("label" + n, "字".repeat(255)));
    List<JobEvent.Submitted> jobs =
        IntStream.rangeClosed(1, 250).mapToObj(n -> submitted(n, labels)).toList();
    Intakes.enqueueAll(store, jobs).join();

    JobPage first = store.list(JobQuery.builder(1_000).build());
    JobPage second = store.list(JobQuery.builder(1_000).before(first.next()).build());

    assertThat(first.jobs()).hasSizeBetween(100, 200);
    assertThat(second.jobs())
        .hasSize(250 - first.jobs().size())
        .doesNotContainAnyElementsOf(first.jobs());
    assertThat(second.next()).isNull();
  }

  @Test
  void largePayloadIsReadInPartsAfterARestart() {
    Content payload = large(1);
    SqlJobStore first = reopened();
    Intakes.admit(first, withPayload(first.keep(job(1), payload)), null, null).join();
    first.append(StoredJobs.success(1, payload).getFirst(), null).join();

    List<JobEvent> history = reopened().unfinished().getFirst();

    assertThat(history).hasSize(2);
    Bytes read = Job.of(history).spec().payload().bytes();
    assertThat(read.heapSize()).isZero();
    assertThat(read.array()).isEqualTo(payload.bytes().array());
    assertThat(read.slice(131_070, 131_080).array())
        .isEqualTo(payload.bytes().slice(131_070, 131_080).array());
  }

  @Test
  void jobThatIsAdmittedWithAnAwardIsRecoveredWithIt() {
    var award = (JobEvent.Awarded) StoredJobs.success(1, content("done")).getFirst();
    Intakes.admit(reopened(), submitted(1), null, award).join();

    assertThat(reopened().unfinished().getFirst())
        .hasSize(2)
        .isEqualTo(Intakes.claimOf(submitted(1), award).historyOf(submitted(1)));
  }

  @Test
  void largeResultAndLogAreDeletedWithTheirJobAndNotBefore() {
    Content result = large(2);
    SqlJobStore first = reopened();

    Intakes.admit(first, submitted(1), null, null).join();
    AttemptId attempt = new AttemptId(job(1), 1);
    first.logs().append(attempt, new LogPiece(4, content("line").bytes()));
    for (JobEvent event : StoredJobs.success(1, result)) {
      first.append(event, event instanceof JobEvent.Concluded ? result : null).join();
    }
    Database open = database.orElseThrow();

    Sweeps.unpinJobs(open.folder());
    Content unnamed = first.keep(job(3), large(3));
    open.blobs().deleteUnused(() -> true);

    Content stored = first.result(job(1)).orElseThrow();
    assertThat(stored.bytes().array()).isEqualTo(result.bytes().array());

    assertThat(first.logs().read(attempt, 0)).isPresent();

    assertThat(first.delete(List.of(job(1)))).containsExactly(job(1));
    assertThat(first.logs().read(attempt, 0)).isEmpty();
    var _ = storageOf(first).maintenance.fileRetention().apply();
    assertThatThrownBy(() -> stored.bytes().array()).hasMessageContaining("missing");
    assertThat(unnamed.bytes().array()).as("waits for its job").isEqualTo(large(3).bytes().array());
  }

  @Test
  void resultIsThereAsSoonAsTheSuccessShows() {
    SqlJobStore store = reopened();
    Content result = content("done");
    Intakes.admit(store, submitted(1), null, null).join();

    // The lock holds the job between its outcome and its place among the finished ones.
    synchronized (storageOf(store).cache) {
      for (JobEvent event : StoredJobs.success(1, result)) {
        var _ = store.append(event, event instanceof JobEvent.Concluded ? result : null);
      }
      await()
          .atMost(Duration.ofMinutes(1))
          .pollInSameThread()
          .until(() -> store.find(job(1)).orElseThrow().status().isFinal());

      assertThat(store.result(job(1))).contains(result);
    }
  }

  static Content large(int seed) {
    byte[] bytes = new byte[9 * Bytes.MAX_PIECE + 7];
    new Random(seed).nextBytes(bytes);
    return Content.of("application/octet-stream", bytes);
  }

  private static JobEvent.Submitted withPayload(Content payload) {
    JobEvent.Submitted plain = submitted(1);
    return new JobEvent.Submitted(
        plain.job(), plain.at(), plain.spec().withPayload(payload), plain.requester());
  }

  @Test
  void finishedJobIsCompleteAfterARestart() {
    JobRequest.Key key = new JobRequest.Key("k", Digest.of(new byte[] {1}));
    SqlJobStore first = reopened();
    Intakes.admit(first, submitted(1), key, null).join();
    Content result = content("done");
    List<JobEvent> later = StoredJobs.success(1, result);
    for (JobEvent event : later) {
      first.append(event, event instanceof JobEvent.Concluded ? result : null).join();
    }
    Job before = first.find(job(1)).orElseThrow();
    SqlJobStore second = reopened();
    assertThat(second.find(job(1))).contains(before);
    assertThat(second.result(job(1))).contains(result);

    assertThat(second.history(job(1))).hasSize(later.size() + 1).endsWith(later.getLast());
    assertThat(second.recall(key, submitted(1).spec()::withId))
        .contains(new Submission.Repeated(before));
    assertThat(second.unfinished()).isEmpty();
  }

  /** PostgreSQL refuses NUL characters, and its driver unpaired surrogates. */
  @Test
  void textWithNulOrUnpairedSurrogatesIsSanitisedBeforeItIsStored() {
    SqlJobStore first = reopened();
    Intakes.admit(
            first,
            submitted(1, Map.of("a\0b", "\ud83d")),
            new JobRequest.Key("k\0", Digest.of(new byte[1])),
            null)
        .join();
    Content result = Content.of("text/plain\0", new byte[] {1});
    for (JobEvent event : StoredJobs.success(1, result)) {
      first.append(event, event instanceof JobEvent.Concluded ? result : null).join();
    }
    SqlJobStore second = reopened();
    assertThat(second.result(job(1)).orElseThrow().mediaType()).isEqualTo("text/plain\uFFFD");
    assertThat(second.find(job(1)).orElseThrow().status()).isEqualTo(JobStatus.SUCCEEDED);
  }

  @Test
  void unfinishedJobsHaveTheirPayloadsAndAreOrderedByAge() {
    SqlJobStore first = reopened();
    Intakes.admit(first, submitted(2), null, null).join();
    Intakes.admit(first, submitted(1), null, null).join();
    Intakes.admit(first, submitted(3), null, null).join();
    JobEvent award = StoredJobs.success(1, content("x")).getFirst();
    first.append(award, null).join();
    first.append(StoredJobs.refused(3), null).join();
    SqlJobStore second = reopened();
    assertThat(second.unfinished())
        .containsExactly(List.of(submitted(1), award), List.of(submitted(2)));
    assertThat(second.find(job(1)).orElseThrow().spec().payload()).isEqualTo(content("payload 1"));
    second.append(StoredJobs.refused(1), null).join();
    assertThat(reopened().unfinished()).containsExactly(List.of(submitted(2)));
  }

  @Test
  void listFiltersByEveryCondition() {
    SqlJobStore store = reopened();
    for (int i = 1; i <= 4; i++) {
      Intakes.admit(store, submitted(i, Map.of("n", String.valueOf(i % 2))), null, null).join();
    }
    Content result = content("done");
    StoredJobs.success(2, result)
        .forEach(
            event ->
                store.append(event, event instanceof JobEvent.Concluded ? result : null).join());
    store.append(StoredJobs.success(3, result).getFirst(), null).join();
    List<JobQuery> queries =
        List.of(
            StoredJobs.query(null, null, null, null, null, Map.of()),
            StoredJobs.query(JobStatus.SUCCEEDED, null, null, null, null, Map.of()),
            StoredJobs.query(JobStatus.DIALING, null, null, null, null, Map.of()),
            StoredJobs.query(JobStatus.QUEUED, null, null, null, null, Map.of("n", "1")),
            StoredJobs.query(null, "echo", null, null, null, Map.of()),
            StoredJobs.query(null, "other", null, null, null, Map.of()),
            StoredJobs.query(null, null, 2, null, null, Map.of()),
            StoredJobs.query(null, null, 3, null, null, Map.of("n", "1")),
            StoredJobs.query(null, null, null, 2, null, Map.of()),
            StoredJobs.query(null, null, null, null, 2, Map.of()));
    for (JobQuery query : queries) {
      List<Job> all = store.list(queries.getFirst()).jobs();
      assertThat(store.list(query).jobs())
          .as(query.toString())
          .isEqualTo(all.stream().filter(query::matches).toList());
    }
    assertThat(store.list(queries.getFirst()).jobs()).hasSize(4);
  }

  private static List<JobId> ids(JobStore store, Scope scope) {
    return store.list(StoredJobs.query(scope)).jobs().stream().map(Job::id).toList();
  }

  @Test
  void jobWhoseWriteHasFailedAcceptsNoEntryUntilItIsReadAgain() {
    SqlJobStore store = reopened();
    Intakes.admit(store, submitted(1), null, null).join();
    JobEvent award = StoredJobs.success(1, content("done")).getFirst();
    change("UPDATE jobs SET owner = ?", "another");
    assertThatThrownBy(() -> store.append(award, null).join())
        .hasCauseInstanceOf(StoreAccessException.class);
    change("UPDATE jobs SET owner = ?", SELF.toString());

    // Reading other jobs does not tell their owner of the gap.
    assertThat(store.unfinished(job(2)::equals)).isEmpty();
    assertThatThrownBy(() -> store.append(StoredJobs.refused(1), null).join())
        .hasCauseInstanceOf(StoreAccessException.class);
    assertThat(store.unfinished()).containsExactly(List.of(submitted(1)));
    store.append(award, null).join();
    assertThat(reopened().history(job(1))).hasSize(2).endsWith(award);
  }

  @Test
  void jobWithAKnownIdIsRefused() {
    SqlJobStore store = reopened();
    Intakes.admit(store, submitted(1), null, null).join();
    assertThatThrownBy(() -> Intakes.admit(store, submitted(1), null, null).join())
        .hasCauseInstanceOf(IllegalStateException.class);
    store.append(StoredJobs.refused(1), null).join();
    JobEvent.Submitted later =
        new JobEvent.Submitted(job(1), submitted(1).at().plusSeconds(1), submitted(1).spec(), SELF);
    assertThatThrownBy(() -> Intakes.admit(store, later, null, null).join())
        .hasCauseInstanceOf(IllegalStateException.class);
    assertThat(store.find(job(1)).orElseThrow().status()).isEqualTo(JobStatus.REFUSED);
  }

  @Test
  void eventsOfANewerVersionAreRefused() {
    SqlJobStore store = reopened();
    Intakes.admit(store, submitted(1), null, null).join();
    store.append(StoredJobs.refused(1), null).join();
    database
        .orElseThrow()
        .writer()
        .submit(rows -> rows.add(TestSql.of(rows, "UPDATE jobs SET version = 99")))
        .join();
    SqlJobStore second = reopened();
    assertThatThrownBy(() -> second.history(job(1)))
        .isInstanceOf(StoreAccessException.class)
        .hasMessageContaining("version 99");
  }

  @Test
  void unknownEventIsSkippedAndStaysInTheRow() {
    Intakes.admit(reopened(), submitted(1), null, null).join();
    String unknown = StoredJobs.line(1, "{\"kind\":\"AUDITED\"}");
    change("UPDATE jobs SET history = history || ?", unknown);

    SqlJobStore older = reopened();
    assertThat(older.unfinished()).containsExactly(List.of(submitted(1)));
    older.append(StoredJobs.refused(1), null).join();

    assertThat(reopened().history(job(1))).hasSize(2).endsWith(StoredJobs.refused(1));
    assertThat(lines(1)).hasSize(3).contains(unknown);
  }

  @Test
  void unfinishedJobOfANewerVersionIsLeftAlone() {
    Intakes.admit(reopened(), submitted(1), null, null).join();
    change("UPDATE jobs SET version = 2");

    assertThat(reopened().unfinished()).isEmpty();

    change("UPDATE jobs SET version = 1");
    assertThat(reopened().unfinished()).containsExactly(List.of(submitted(1)));
  }

  @Test
  void scheduleOfANewerVersionIsNeverDue() {
    ScheduleStore schedules = storageOf(reopened()).schedules();
    Instant later = Instant.EPOCH.plusSeconds(120);
    schedules.put(
        new Schedule.Id("often", "ada"),
        Schedule.Origin.CLIENT,
        new Cron("* * * * *", ZoneOffset.UTC),
        submitted(1),
        Instant.EPOCH,
        null);
    assertThat(schedules.due(later, later)).hasSize(1);

    change("UPDATE schedules SET version = 2");

    assertThat(schedules.due(later, later)).isEmpty();
  }

  @Test
  void damagedJobIsSkippedAndTheOthersAreLoaded() {
    SqlJobStore store = reopened();
    for (int number = 1; number <= 6; number++) {
      Intakes.admit(store, submitted(number), null, null).join();
    }
    store.append(StoredJobs.success(5, content("x")).getFirst(), null).join();
    replaceLine(1, 0, StoredJobs.line(0, "{}"));
    change("UPDATE submissions SET payload = substr(payload, 2) WHERE job = ?", Columns.id(job(2)));
    change("UPDATE jobs SET version = 0 WHERE id = ?", Columns.id(job(3)));
    replaceLine(5, 0, "");
    replaceLine(6, 0, StoredJobs.line(0, "{\"kind\":\"SUBMITTED\"}"));
    SqlJobStore second = reopened();

    List<List<JobEvent>> unfinished = second.unfinished();
    assertThat(unfinished).hasSize(2).endsWith(List.of(submitted(4)));
    assertThat(Job.of(unfinished.getFirst()).spec().payload().bytes().isDamaged()).isTrue();
    assertThat(ids(second, new Scope.Jobs())).containsExactly(job(4), job(2));
  }

  @Test
  void unfinishedJobWithADamagedEventFailsForGood() {
    SqlJobStore store = reopened();
    Intakes.admit(store, submitted(1), null, null).join();
    List<JobEvent> events = StoredJobs.success(1, content("x"));
    events.subList(0, events.size() - 1).forEach(event -> store.append(event, null).join());
    replaceLine(1, 2, StoredJobs.line(2, "{}"));

    List<List<JobEvent>> found = reopened().unfinished();

    assertThat(found).hasSize(1);
    assertThat(found.getFirst()).hasSize(2).first().isInstanceOf(JobEvent.Submitted.class);
    assertThat(found.getFirst().getLast().toString())
        .contains("FAILED", "INTERNAL", "damaged on the disk");
    SqlJobStore later = reopened();
    assertThat(later.unfinished()).isEmpty();
    assertThat(later.find(job(1)).orElseThrow().outcome())
        .isEqualTo(Job.of(found.getFirst()).outcome());
    assertThat(lines(1)).hasSize(events.size()).contains(StoredJobs.line(2, "{}"));
  }

  @Test
  void jobWithAMisplacedEventCountsAsDamagedAlthoughItsChecksumsMatch() {
    SqlJobStore store = reopened();
    for (int number = 1; number <= 4; number++) {
      Intakes.admit(store, submitted(number), null, null).join();
      store.append(StoredJobs.success(number, content("x")).getFirst(), null).join();
    }
    replaceLine(1, 0, HistoryText.line(0, StoredJobs.refused(1)));
    replaceLine(2, 1, HistoryText.line(1, StoredJobs.refused(9)));
    JobEvent lateAward = StoredJobs.success(3, content("x")).getFirst();
    replaceLine(3, 1, HistoryText.line(1, StoredJobs.refused(3)) + HistoryText.line(2, lateAward));

    List<Job> found = reopened().unfinished().stream().map(Job::of).toList();

    // The first job has lost its submission, so it cannot even be reported as failed.
    assertThat(found).map(Job::id).containsExactly(job(2), job(3), job(4));
    assertThat(found.subList(0, 2))
        .allSatisfy(job -> assertThat(job.outcome()).asString().contains("damaged on the disk"));
    assertThat(found.getLast().status().isFinal()).isFalse();
  }

  @Test
  void jobWithADamagedSubmissionDoesNotCountAsUnfinished() {
    Intakes.admit(reopened(), submitted(1), null, null).join();
    replaceLine(1, 0, StoredJobs.line(0, "{}"));

    SqlJobStore store = reopened();

    assertThat(store.unfinished()).isEmpty();
  }

  @Test
  void changedEventIsNotRead() {
    Intakes.admit(reopened(), submitted(1), null, null).join();
    change(
        "UPDATE submissions SET submission = replace(submission, 'echo', 'ecxo') WHERE job = ?",
        Columns.id(job(1)));

    assertThatThrownBy(() -> reopened().find(job(1))).matches(DamagedDataException::isCauseOf);
  }

  @Test
  void changedResultIsNotRead() {
    finishWith(content("done"));
    change("UPDATE jobs SET result = ?", content("dome").bytes().array());

    Bytes read = reopened().result(job(1)).orElseThrow().bytes();

    assertThat(read.isDamaged()).isTrue();
    assertThatThrownBy(read::array).hasCauseInstanceOf(DamagedDataException.class);
  }

  /** Stores a large result, and reads from its fourth piece after the damage. */
  void assertRangeIsNotReadAfter(ThrowingConsumer<Database> damage) {
    finishWith(large(1));
    damage.accept(database.orElseThrow());

    Bytes read = reopened().result(job(1)).orElseThrow().bytes();
    long from = Math.min(3L * Bytes.MAX_PIECE + 5, read.size() - 1);

    assertThatThrownBy(read.slice(from, from + 1)::array)
        .hasCauseInstanceOf(DamagedDataException.class);
    assertThat(read.isDamaged()).isTrue();
  }

  private void finishWith(Content result) {
    SqlJobStore store = reopened();
    Intakes.admit(store, submitted(1), null, null).join();
    for (JobEvent event : StoredJobs.success(1, result)) {
      store.append(event, event instanceof JobEvent.Concluded ? result : null).join();
    }
  }

  /** The stored lines of a job's history, each with its line break. */
  private List<String> lines(int job) {
    return TestSql.reads(database.orElseThrow())
        .sql("SELECT submission || history FROM jobs JOIN submissions ON job = id WHERE id = ?")
        .param(Columns.id(job(job)))
        .query(String.class)
        .single()
        .lines()
        .map(line -> line + "\n")
        .toList();
  }

  private void replaceLine(int job, int number, String line) {
    List<String> lines = new ArrayList<>(lines(job));
    lines.set(number, line);
    change(
        "UPDATE submissions SET submission = ? WHERE job = ?",
        lines.removeFirst(),
        Columns.id(job(job)));
    change(
        "UPDATE jobs SET history = ? WHERE id = ?", String.join("", lines), Columns.id(job(job)));
  }

  void change(String sql, Object... values) {
    database.orElseThrow().writer().submit(rows -> rows.add(TestSql.of(rows, sql, values))).join();
  }
}
