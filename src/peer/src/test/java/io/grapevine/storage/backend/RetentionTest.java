package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.JobStores.storageOf;
import static io.grapevine.storage.backend.StoredJobs.refused;
import static io.grapevine.storage.backend.StoredJobs.submitted;
import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.job;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.queue.Queues.Earnings;
import io.grapevine.coordination.queue.StoredQueue;
import io.grapevine.coordination.store.CallbackStore;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.ledger.Payee;
import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.maintenance.FileRetention;
import io.grapevine.storage.maintenance.QueueCounts;
import io.grapevine.storage.maintenance.ResultsQuota;
import io.grapevine.storage.maintenance.Retention;
import io.grapevine.storage.rows.JobDeletions;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.TestSql;
import io.grapevine.testing.Intakes;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What holds on both databases: {@link SqliteRetentionTest} and {@link PostgresRetentionTest}. */
@Tag("slow")
abstract class RetentionTest {
  static final Duration LONG = Duration.ofDays(99);
  static final Duration LEASE = Duration.ofSeconds(30);
  private static final Duration DAY = Duration.ofDays(1);
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final JobStoreConfig KEEP_NONE =
      JobStores.config(Duration.ZERO, 20, 1 << 20, LEASE);

  private static final JobStoreConfig PROTECTED_ONLY =
      JobStores.protecting(DAY, JobStores.config(LONG, 0, 0, LEASE));

  Database database;
  SqlJobStore store;

  @BeforeEach
  void open() {
    database = Database.open(DatabaseConfig.of(url()));
    store = JobStores.open(database, StoredJobs.SELF, StoredJobs.CONFIG, InstantSource.system());
  }

  abstract String url();

  @AfterEach
  void close() {
    // Nothing is open if the test was skipped for lack of PostgreSQL.
    if (database != null) {
      store.close();
      database.close();
    }
  }

  @Test
  void oldestJobsBeyondTheNumberAreDeletedWithAllTheirRows() {
    Intakes.admit(store, submitted(1, Map.of("a", "b")), null, null).join();
    store.append(refused(1), null).join();
    finish(2, 250);
    Intakes.admit(store, submitted(300), null, null).join();
    assertThat(apply(JobStores.config(LONG, 20, 1 << 20, LEASE))).hasSize(231).contains(job(1));
    assertThat(store.find(job(1))).as("also not remembered in memory").isEmpty();
    assertThat(store.find(job(251))).isPresent();
    assertThat(store.find(job(300))).as("unfinished jobs stay").isPresent();
    assertThat(count("jobs")).isEqualTo(21).isEqualTo(count("submissions"));
    assertThat(count("job_labels")).isZero();
  }

  @Test
  void excessIdempotencyKeysOfDeletedJobsAreDeletedOldestFirstAfterAnHour() {
    for (int number = 1; number <= 3; number++) {
      Intakes.admit(
              store,
              submitted(number),
              new JobRequest.Key("k" + number, Digest.of(new byte[1])),
              null)
          .join();
    }
    succeed(2);
    succeed(3);
    apply(KEEP_NONE, after(Duration.ofMinutes(30)));

    retention(KEEP_NONE, Duration.ofMinutes(59)).deleteOldKeys("ada", StoredQueue.MAX_KEYS + 3);
    assertThat(count("job_keys")).isEqualTo(3);
    retention(KEEP_NONE, Duration.ofMinutes(61)).deleteOldKeys("ada", StoredQueue.MAX_KEYS + 1);
    assertThat(TestSql.reads(database).sql("SELECT name FROM job_keys").query(String.class).list())
        .containsExactlyInAnyOrder("k1", "k3");
  }

  /** Gives each job 3 500 idempotency keys. */
  private void addKeys() {
    String keys =
        """
        INSERT INTO job_keys (name, fingerprint, job, client, submitted_at)
        WITH RECURSIVE numbers AS (SELECT 1 AS n UNION ALL SELECT n + 1 FROM numbers WHERE n < 3500)
        SELECT 'k' || n, id, id, client, submitted_at FROM numbers CROSS JOIN jobs
        """;
    database.writer().submit(rows -> rows.execute(TestSql.of(rows, keys))).join();
  }

  @Test
  void keysOfOneJobAreKeptInPortions() {
    finish(1, 1);
    addKeys();

    assertThat(
            database
                .writer()
                .call(rows -> new JobDeletions(tables()).deleteSeries(rows, List.of(job(1))))
                .join()
                .left())
        .containsExactly(job(1));
    assertThat(count("job_keys WHERE outcome = 'REFUSED'")).isEqualTo(1_000);

    assertThat(apply(KEEP_NONE, after(Duration.ofMinutes(30)))).containsExactly(job(1));
    assertThat(count("job_keys WHERE outcome = 'REFUSED'")).isEqualTo(3_500);
  }

  @Test
  void firstJobOfAnAccountExpiresOnTimeInALargeStore() {
    finish(1, 1);
    addKeys();
    var now = new AtomicReference<>(START);
    JobStoreConfig config = JobStores.config(Duration.ofMinutes(1), 20, 1 << 20, LEASE);
    var retention =
        new Retention(database, tables(), (QueueCounts) store.queue(), config, now::get, _ -> {});
    apply(KEEP_NONE, after(Duration.ofMinutes(30)));
    retention.apply();

    finish(2, 1);
    now.set(START.plus(Duration.ofMinutes(30)));
    retention.apply();

    assertThat(count("jobs")).isZero();
  }

  @Test
  void protectedJobsAreNeitherEvictedNorCountedUntilTheirProtectionEnds() {
    for (int number = 1; number <= 5; number++) {
      submit(number, "ada");
      succeed(number);
    }
    finish(6, 3);
    store.release(List.of(job(4), job(5)));
    JobStoreConfig twoJobs = JobStores.protecting(DAY, JobStores.config(LONG, 2, 1 << 20, LEASE));

    assertThat(apply(twoJobs, after(DAY))).isEmpty();
    assertThat(apply(JobStores.protecting(DAY, JobStores.config(LONG, 0, 0, LEASE)), after(DAY)))
        .containsExactly(job(4), job(5));
    assertThat(store.queue().resultsDeletedEarly()).as("counts no released job").isZero();

    assertThat(apply(twoJobs, after(DAY.plusSeconds(60)))).containsExactly(job(1), job(6));
    assertThat(store.queue().resultsDeletedEarly()).isOne();
    assertThat(store.queue().deadJobsDeletedEarly()).isOne();
  }

  @Test
  void shorterKeptForWinsOverTheProtection() {
    submit(1, "ada");
    succeed(1);
    finish(2, 1);
    var config =
        new JobStoreConfig(
            Duration.ofHours(1), Duration.ofHours(3), DAY, 20, 1 << 20, null, LEASE, true);

    assertThat(apply(config, after(Duration.ofHours(2)))).containsExactly(job(1));
    assertThat(apply(config, after(Duration.ofHours(4)))).containsExactly(job(2));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          application/json | null              | false
          application/json | ' [ null,null ] ' | false
          application/json | []                | false
          text/plain       | ''                | false
          text/plain       | null              | true
          application/json | [null,0]          | true
          application/json | null 1            | true
          application/json | [null             | true
          application/json | false             | true
          application/json | {}                | true
          application/json | ""                | true
          """)
  void successIsProtectedUnlessItsResultIsNullEmptyOrAListOfNulls(
      String type, String text, boolean isProtected) {
    submit(1, "ada");
    succeed(1, Content.of(type, text.getBytes(UTF_8)));

    assertThat(apply(PROTECTED_ONLY, after(DAY)).isEmpty()).isEqualTo(isProtected);
  }

  @Test
  void cancelledJobIsProtectedOnlyAsTheRetryOfAProtectedJob() {
    submit(1, "ada");
    cancel(1);
    finish(2, 1);
    retry(2, 3);
    cancel(3);
    retry(3, 4);
    cancel(4);

    assertThat(apply(PROTECTED_ONLY, after(DAY))).containsExactly(job(1));
  }

  @Test
  void protectedRowsStopTheClientThatStoresMostUntilItReleasesThem() {
    for (int number = 1; number <= 4; number++) {
      submit(number, number == 1 ? "bob" : "ada");
      succeed(number);
    }
    JobStoreConfig config =
        JobStores.protecting(DAY, JobStores.config(LONG, 20, 4L * JobTables.ROW_BYTES, LEASE));
    var now = new AtomicReference<>(START.plusSeconds(60));
    var quota = new ResultsQuota(tables(), config, now::get);
    var _ = new FileRetention(database, tables().files(), quota, config, now::get).apply();

    var _ = quota.apply();
    assertThat(quota.overuseOf("ada")).isPresent();
    assertThat(quota.overuseOf("bob")).isEmpty();

    store.release(List.of(job(2)));
    var _ = quota.apply();
    assertThat(quota.overuseOf("ada")).isEmpty();
  }

  @Test
  void payloadOfAProtectedSuccessIsDroppedButItsResultStays() {
    JobSpec spec = submitted(1).spec().withPayload(Content.of("text/plain", new byte[10_000]));
    Intakes.admit(
            store, new JobEvent.Submitted(spec.id(), START, spec, StoredJobs.SELF), null, null)
        .join();
    succeed(1);

    assertThat(apply(PROTECTED_ONLY, after(DAY))).isEmpty();

    assertThat(store.payload(job(1))).isEmpty();
    assertThat(store.result(job(1))).contains(JobSamples.content("done"));
  }

  @Test
  void jobsThatLoseTheirProtectionAreEvictedFromALargeIdleStore() {
    finish(1, 1);
    addKeys();
    var now = new AtomicReference<>(START.plusSeconds(2));
    JobStoreConfig config =
        JobStores.protecting(Duration.ofMinutes(1), JobStores.config(LONG, 0, 1 << 20, LEASE));
    var retention =
        new Retention(database, tables(), (QueueCounts) store.queue(), config, now::get, _ -> {});
    retention.apply();
    assertThat(count("jobs")).isOne();

    now.set(START.plus(Duration.ofMinutes(2)));
    retention.apply();

    assertThat(count("jobs")).isZero();
  }

  @Test
  void rewardsSurviveRetention() {
    Content result = JobSamples.content("done");
    Intakes.admit(store, submitted(1), null, null).join();
    store.append(StoredJobs.success(1, result).getFirst(), null).join();
    store.appendAll(StoredJobs.rewarded(1, result, 5), result).join();

    assertThat(apply(KEEP_NONE, after(LONG))).containsExactly(job(1));
    assertThat(storageOf(store).queues().rewards(null))
        .containsExactly(new Earnings("2030-01", Payee.machine(JobSamples.peer(1)), 5, 1L));
  }

  @Test
  void deadJobsAreCountedOnlyIfTheyAreDeletedBeforeTheirTime() {
    finish(1, 3);
    retention(JobStores.config(LONG, 1, 1 << 20, LEASE), DAY).apply();
    retention(KEEP_NONE, DAY).apply();
    assertThat(count("jobs")).isZero();
    assertThat(store.queue().deadJobsDeletedEarly()).isEqualTo(2);
  }

  private Retention retention(JobStoreConfig config, Duration later) {
    return new Retention(
        database,
        tables(),
        (QueueCounts) store.queue(),
        config,
        after(later),
        storageOf(store).cache::remove);
  }

  @Test
  void batchWithAPendingCallbackStaysWithItsItemsAndDisplacesNoOtherJob() {
    Intakes.admit(store, StoredJobs.withCallback(StoredJobs.inBatch(1, 1), "http://a/"), null, null)
        .join();
    Intakes.admit(store, StoredJobs.inBatch(2, 1), null, null).join();
    store.append(refused(2), null).join();
    store.append(refused(1), null).join();
    finish(3, 2);
    JobStoreConfig oneJob = JobStores.config(LONG, 1, 1 << 20, LEASE);
    InstantSource muchLater = InstantSource.fixed(START.plus(LONG.multipliedBy(2)));

    assertThat(apply(oneJob)).containsExactly(job(3));
    assertThat(apply(oneJob, muchLater)).containsExactly(job(4));

    CallbackStore.Entry callback =
        storageOf(store).callbacks().pending(Set.of(), Set.of(), 1).getFirst();
    storageOf(store).callbacks().record(callback.with(callback.status().delivered()));

    assertThat(apply(oneJob, muchLater)).containsExactly(job(1));
    assertThat(count("callbacks")).isZero();
  }

  @Test
  void clientWithTooManyJobsEvictsOnlyItsOwnJobs() {
    for (int i = 1; i <= 10; i++) {
      submit(i, i <= 2 ? "ann" : "mallory");
      store.append(refused(i), null).join();
    }
    long each = submitted(1).spec().payload().size();

    assertThat(apply(JobStores.config(LONG, 8, 1 << 20, LEASE))).hasSize(2);
    assertThat(apply(JobStores.config(LONG, 8, 6 * each + 3, LEASE))).hasSize(2);

    assertThat(store.find(job(1))).isPresent();
    assertThat(store.find(job(2))).isPresent();
  }

  @Test
  void deadJobsOutliveSuccessesAndAreNotPushedOutByThem() {
    finish(1, 2);
    for (int i = 3; i <= 7; i++) {
      Intakes.admit(store, submitted(i), null, null).join();
      succeed(i);
    }
    JobStoreConfig config =
        new JobStoreConfig(DAY, DAY.multipliedBy(30), Duration.ZERO, 2, 1 << 20, null, LEASE, true);

    assertThat(apply(config)).containsExactly(job(3), job(4), job(5));
    assertThat(apply(config, after(DAY.multipliedBy(29)))).containsExactly(job(6), job(7));
    assertThat(apply(config, after(DAY.multipliedBy(31)))).containsExactly(job(1), job(2));
  }

  @Test
  void seriesHasTheAgeOfItsLatestJobAndStaysWhileThatIsUnfinished() {
    finish(1, 2);
    retry(1, 9);
    JobStoreConfig config = JobStores.config(DAY, 20, 1 << 20, LEASE);
    assertThat(apply(config, after(LONG))).containsExactly(job(2));

    store.append(refused(9), null).join();

    assertThat(apply(config, after(DAY.plusSeconds(8)))).isEmpty();
    assertThat(apply(config, after(DAY.plusSeconds(10)))).containsExactlyInAnyOrder(job(1), job(9));
  }

  @Test
  void seriesCountsAsOneJobWithTheSizeOfAllItsMembers() {
    series(1, 3);
    finish(4, 1);
    long each = submitted(1).spec().payload().size();

    assertThat(apply(JobStores.config(LONG, 2, 4 * each, LEASE))).isEmpty();
    assertThat(apply(JobStores.config(LONG, 2, 3 * each, LEASE)))
        .containsExactlyInAnyOrder(job(1), job(2), job(3));
  }

  @Test
  void seriesIsKeptByItsLatestOutcomeOtherThanACancellation() {
    finish(1, 2);
    retry(1, 3);
    succeed(3);
    retry(2, 4);
    cancel(4);
    retry(4, 5);
    cancel(5);
    submit(6, "ada");
    cancel(6);
    retry(6, 7);
    cancel(7);
    JobStoreConfig config =
        new JobStoreConfig(
            DAY, DAY.multipliedBy(30), Duration.ZERO, 20, 1 << 20, null, LEASE, true);

    assertThat(apply(config, after(DAY.multipliedBy(29))))
        .containsExactlyInAnyOrder(job(1), job(3));
    assertThat(apply(JobStores.config(LONG, 0, 1 << 20, LEASE), after(DAY))).hasSize(5);
    assertThat(store.queue().deadJobsDeletedEarly()).as("counts no cancelled series").isOne();
  }

  @Test
  void pendingCallbackOfAnEarlierJobKeepsItsSeries() {
    Intakes.admit(store, StoredJobs.withCallback(submitted(1), "http://a/"), null, null).join();
    store.append(refused(1), null).join();
    retry(1, 2);
    succeed(2);
    assertThat(apply(KEEP_NONE, after(DAY))).isEmpty();

    CallbackStore callbacks = storageOf(store).callbacks();
    CallbackStore.Entry callback = callbacks.pending(Set.of(), Set.of(), 1).getFirst();
    callbacks.record(callback.with(callback.status().delivered()));

    assertThat(apply(KEEP_NONE, after(DAY))).containsExactlyInAnyOrder(job(1), job(2));
  }

  @Test
  void transactionDeletesOnlyAsManyWholeSeriesAsFitItsLimit() {
    List.of(1, 101, 201).forEach(first -> series(first, 84));
    List<JobId> latest = List.of(job(84), job(184), job(284));

    JobDeletions.Deletion step =
        database
            .writer()
            .call(rows -> new JobDeletions(tables()).deleteSeries(rows, latest))
            .join();

    assertThat(step.deleted()).hasSize(2 * 84);
    assertThat(step.left()).containsExactly(job(284));
    assertThat(count("jobs")).isEqualTo(84);
  }

  private void series(int first, int jobs) {
    finish(first, 1);
    for (int number = first + 1; number < first + jobs; number++) {
      retry(number - 1, number);
      store.append(refused(number), null).join();
    }
  }

  private void retry(int dead, int number) {
    Intakes.admit(
            store, submitted(number, "ada", options -> options.retryOf(job(dead))), null, null)
        .join();
  }

  private void cancel(int number) {
    Failure failure = Failure.permanent(FailureCode.CANCELLED, "no need");
    Outcome outcome =
        new Outcome(
            job(number),
            JobSamples.ECHO,
            JobStatus.CANCELLED,
            StoredJobs.SELF,
            null,
            0,
            failure,
            null);
    store
        .append(new JobEvent.Concluded(job(number), START.plusSeconds(number), outcome), null)
        .join();
  }

  @Test
  void idempotencyKeyOutlivesItsJobForADayAndIsNotCountedAsAJob() {
    JobRequest.Key key = new JobRequest.Key("k", Digest.of(new byte[] {1}));
    Intakes.admit(store, submitted(1), key, null).join();
    succeed(1);
    assertThat(apply(KEEP_NONE, after(DAY.minusSeconds(1)))).containsExactly(job(1));

    assertThat(Intakes.admit(store, submitted(2), key, null).join())
        .isInstanceOfSatisfying(
            Submission.Repeated.class,
            again -> {
              assertThat(again.job().id()).isEqualTo(job(1));
              assertThat(again.job().status()).isEqualTo(JobStatus.SUCCEEDED);
            });
    JobRequest.Key other = new JobRequest.Key("k", Digest.of(new byte[] {2}));
    assertThat(Intakes.enqueue(store, submitted(2), other).join())
        .isEqualTo(new Submission.KeyConflict(job(1)));
    assertThat(store.queue().keys("ada")).isOne();
    assertThat(storageOf(store).queues().all()).isEmpty();
    assertThat(store.queue().size("ada").jobs()).isZero();

    apply(KEEP_NONE, after(DAY.plusSeconds(1)));
    assertThat(count("job_keys")).isZero();
    assertThat(Intakes.admit(store, submitted(2), key, null).join())
        .isInstanceOf(Submission.Accepted.class);
  }

  @Test
  void predecessorIsKeptUntilItsSuccessorHasBeenPromoted() {
    Intakes.admit(store, submitted(1), null, null).join();
    Intakes.enqueue(store, successor(2, 1), null).join();
    succeed(1);
    assertThat(apply(KEEP_NONE, after(DAY))).isEmpty();
    database
        .writer()
        .submit(batch -> new JobDeletions(tables()).delete(batch, List.of(job(1))))
        .join();
    assertThat(count("jobs")).as("also if it was chosen before the successor came").isEqualTo(2);

    store.own(new RecordingOwner());
    await()
        .atMost(PATIENCE)
        .until(
            () -> store.queue().waitOf(job(2)).orElseThrow().reason() == StoredQueue.Reason.WORKER);
    assertThat(apply(KEEP_NONE, after(DAY))).containsExactly(job(1));
  }

  @Test
  void successorOfAJobThatHasJustBeenDeletedIsNotStored() {
    finish(1, 1);
    apply(KEEP_NONE, after(DAY));

    assertThatThrownBy(Intakes.enqueue(store, successor(2, 1), null)::join)
        .hasCauseInstanceOf(StoreAccessException.class);
    assertThat(count("jobs") + count("job_predecessors")).isZero();
  }

  private static JobEvent.Submitted successor(int number, int predecessor) {
    return StoredJobs.submitted(number, "ada", options -> options.after(List.of(job(predecessor))));
  }

  private static InstantSource after(Duration time) {
    return InstantSource.fixed(START.plus(time));
  }

  void succeed(int number) {
    succeed(number, JobSamples.content("done"));
  }

  private void succeed(int number, Content result) {
    for (JobEvent event : StoredJobs.success(number, result)) {
      store.append(event, event instanceof JobEvent.Concluded ? result : null).join();
    }
  }

  @Test
  void shareOfAClientCountsWhatCannotBeDeleted() {
    submit(1, "ann");
    submit(2, "ann");
    submit(3, "bob");
    store.append(refused(1), null).join();

    assertThat(store.bytesStoredBy("ann")).isEqualTo(submitted(2).spec().payload().size());
  }

  private void submit(int number, String client) {
    JobEvent.Submitted plain = submitted(number);
    JobSpec spec = plain.spec();
    var own = new JobSpec(spec.id(), spec.type(), spec.payload(), spec.options(), null, client);
    Intakes.admit(store, new JobEvent.Submitted(own.id(), START, own, StoredJobs.SELF), null, null)
        .join();
  }

  @Test
  void jobsThatAreTooOldAreDeleted() {
    finish(1, 10);
    InstantSource later = InstantSource.fixed(START.plusSeconds(5).plus(LONG).plusNanos(1));
    assertThat(apply(JobStores.config(LONG, 20, 1 << 20, LEASE), later))
        .containsExactly(job(1), job(2), job(3), job(4), job(5));
  }

  @Test
  void oldestJobsAreDeletedUntilTheRestIsSmallEnough() {
    finish(1, 9);
    long each = submitted(1).spec().payload().size();
    assertThat(apply(JobStores.config(LONG, 20, 4 * each, LEASE)))
        .containsExactly(job(1), job(2), job(3), job(4), job(5));
  }

  @ParameterizedTest
  @ValueSource(ints = {10_000, Bytes.MAX_PIECE})
  void retentionBySizeDropsTheOldestLargePayloadsOfSuccessesBeforeAnyResult(int size) {
    for (int number = 1; number <= 4; number++) {
      Content payload = Content.of("text/plain", new byte[number == 1 ? 10 : size]);
      JobSpec spec = submitted(number).spec().withPayload(payload);
      Intakes.admit(
              store, new JobEvent.Submitted(spec.id(), START, spec, StoredJobs.SELF), null, null)
          .join();
    }
    store.append(refused(2), null).join();
    List.of(1, 3, 4).forEach(this::succeed);
    JobStoreConfig onePayload = JobStores.config(LONG, 20, size + 1_000, LEASE);

    assertThat(apply(onePayload, after(DAY))).isEmpty();
    assertThat(apply(onePayload, after(DAY))).isEmpty();

    assertThat(List.of(1, 2, 3, 4))
        .filteredOn(i -> store.payload(job(i)).isEmpty())
        .containsExactly(3);
    storageOf(store).cache.remove(job(3));
    assertThat(store.find(job(3))).isPresent();
    assertThat(store.result(job(3))).contains(JobSamples.content("done"));
  }

  @Test
  void retentionBySizeDeletesManyJobsInEachCommit() {
    finish(100, 200);
    long each = submitted(100).spec().payload().size();
    long commits = database.writer().stats().groups();

    assertThat(apply(JobStores.config(LONG, 1_000, 100 * each, LEASE))).hasSize(100);

    // Each portion takes one transaction that reads it, and one that deletes it.
    assertThat(database.writer().stats().groups() - commits).isLessThan(2 * 10);
    assertThat(store.queue().deadJobsDeletedEarly()).isEqualTo(100);
  }

  @Test
  void itemsOfAnUnfinishedBatchAreKept() {
    batch(1, 150);
    finish(500, 3);
    InstantSource later = InstantSource.fixed(START.plus(LONG).plus(LONG));
    assertThat(apply(JobStores.config(LONG, 2, 1, LEASE), later))
        .containsExactly(job(500), job(501), job(502));

    assertThat(count("jobs")).isEqualTo(151);
    assertThat(apply(JobStores.config(LONG, 2, 1, LEASE), later)).isEmpty();
  }

  @Test
  void batchWithItsItemsCountsAsOneJob() {
    batch(1, 50);
    store.append(refused(1), null).join();
    finish(500, 3);
    assertThat(apply(JobStores.config(LONG, 4, 1 << 20, LEASE))).isEmpty();
    assertThat(apply(JobStores.config(LONG, 3, 1 << 20, LEASE))).containsExactly(job(1));
  }

  List<JobId> apply(JobStoreConfig config) {
    return apply(config, InstantSource.fixed(START));
  }

  private List<JobId> apply(JobStoreConfig config, InstantSource clock) {
    List<JobId> gone = new ArrayList<>();
    new Retention(database, tables(), (QueueCounts) store.queue(), config, clock, gone::add)
        .apply();
    gone.forEach(storageOf(store).cache::remove);
    return gone;
  }

  private JobTables tables() {
    return new JobTables(StoredJobs.SELF, database, InstantSource.system());
  }

  /** A batch under way, with so many finished items. */
  private void batch(int number, int items) {
    Intakes.admit(store, StoredJobs.inBatch(number, number), null, null).join();
    for (int item = number + 1; item <= number + items; item++) {
      Intakes.admit(store, StoredJobs.inBatch(item, number), null, null).join();
      store.append(refused(item), null).join();
    }
  }

  private void finish(int first, int jobs) {
    for (int i = first; i < first + jobs; i++) {
      Intakes.admit(store, submitted(i), null, null).join();
      store.append(refused(i), null).join();
    }
  }

  private long count(String table) {
    return TestSql.reads(database)
        .sql("SELECT count(*) FROM " + table)
        .query((row, number) -> row.getLong(1))
        .single();
  }
}
