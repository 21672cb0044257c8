package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.JobStores.storageOf;
import static io.grapevine.storage.backend.StoredJobs.SELF;
import static io.grapevine.storage.backend.StoredJobs.refused;
import static io.grapevine.storage.backend.StoredJobs.submitted;
import static io.grapevine.testing.JobSamples.ECHO;
import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.Submission;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.coordination.queue.Queues.Earnings;
import io.grapevine.coordination.store.CallbackStore;
import io.grapevine.coordination.store.JobHead;
import io.grapevine.files.Sweeps;
import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.LogPiece;
import io.grapevine.job.PackedContent;
import io.grapevine.job.data.Bytes;
import io.grapevine.ledger.Payee;
import io.grapevine.scheduler.SchedulerEffect.Claim;
import io.grapevine.scheduler.SchedulerEvent.Claimed;
import io.grapevine.scheduler.SchedulerEvent.Claimed.Rest;
import io.grapevine.scheduler.SchedulerEvent.Disowned;
import io.grapevine.scheduler.SchedulerEvent.LanesSeen;
import io.grapevine.scheduler.SchedulerEvent.Recovered;
import io.grapevine.scheduler.queue.Lanes;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.maintenance.QueueCounts;
import io.grapevine.storage.queue.LaneClaim;
import io.grapevine.storage.queue.LaneCursors;
import io.grapevine.storage.queue.LaneScan;
import io.grapevine.storage.queue.Promotion;
import io.grapevine.storage.queue.SqlQueues;
import io.grapevine.storage.rows.JobDeletions;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.TestSql;
import io.grapevine.storage.sql.UnreliableConnections;
import io.grapevine.storage.sql.UnreliableConnections.Fault;
import io.grapevine.testing.Intakes;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Lanes and claims, also when the writer loses its connection or the store forgets commits. */
abstract class StoredQueueContract {
  private static final long LANE = Lanes.of(submitted(1).spec());

  private final Instant begin = Instant.now();
  private final UnreliableConnections unreliable = new UnreliableConnections();
  private final RecordingOwner owner = new RecordingOwner();
  private Database database;
  private SqlJobStore store;

  /** The address of a database that is empty. */
  abstract String url();

  @BeforeEach
  void open() {
    database = Database.open(DatabaseConfig.of(url()), unreliable::around);
    store = JobStores.open(database, SELF, StoredJobs.CONFIG, InstantSource.system());
  }

  @AfterEach
  void close() {
    // Nothing is open if the test was skipped for lack of PostgreSQL.
    if (database != null) {
      store.close();
      database.close();
    }
  }

  @Test
  void claimGetsTheFirstJobsOfItsLaneAndAJobThatReturnsKeepsItsPlace() {
    store.own(owner);
    for (int number = 1; number <= 3; number++) {
      Intakes.enqueue(store, submitted(number), null).join();
    }
    Intakes.enqueue(store, submitted(4, "bob", options -> options), null).join();

    store.claim(StoredJobs.claimWithoutAwards(Lanes.of(submitted(1).spec()), 2));
    assertThat(ids(owner.await(Claimed.class, it -> it.rest() == Rest.MORE)))
        .containsExactly(job(1), job(2));

    store.giveBack(job(1), Duration.ZERO).join();
    store.claim(StoredJobs.claimWithoutAwards(Lanes.of(submitted(1).spec()), 9));
    assertThat(ids(owner.await(Claimed.class, it -> it.rest() == Rest.NONE)))
        .containsExactly(job(1), job(3));
  }

  @Test
  void jobThatEntersALaneAheadOfItsCursorIsFirstAfterTheNextScan() {
    long lane = Lanes.of(submitted(1).spec());
    IntStream.rangeClosed(1, 4)
        .forEach(number -> Intakes.enqueue(store, submitted(number), null).join());
    store.own(owner);
    store.claim(StoredJobs.claim(lane, 1));
    owner.await(Claimed.class, _ -> true);

    database
        .writer()
        .submit(
            rows ->
                rows.execute(
                    TestSql.of(
                        rows, "UPDATE jobs SET due_at = 0 WHERE id = ?", Columns.id(job(4)))))
        .join();
    owner.await(LanesSeen.class, it -> it.lanes().getFirst().first().id().equals(job(4)));
    store.claim(StoredJobs.claim(lane, 2));

    assertThat(ids(owner.await(Claimed.class, it -> it.jobs().size() == 2)))
        .containsExactly(job(4), job(2));
  }

  @Test
  void claimThatReachesTheEndOfItsLaneReportsAJobAheadOfItsCursor() {
    long lane = Lanes.of(submitted(1).spec());
    IntStream.rangeClosed(1, 3)
        .forEach(number -> Intakes.enqueue(store, submitted(number), null).join());
    store.own(owner);
    store.claim(StoredJobs.claim(lane, 1));
    Claimed first = owner.await(Claimed.class, _ -> true);

    database
        .writer()
        .submit(
            rows ->
                rows.execute(
                    TestSql.of(
                        rows, "UPDATE jobs SET due_at = 0 WHERE id = ?", Columns.id(job(3)))))
        .join();
    store.claim(StoredJobs.claim(lane, 1));

    assertThat(owner.await(Claimed.class, it -> !it.equals(first)).rest()).isEqualTo(Rest.MORE);
  }

  private static List<JobId> ids(Claimed answer) {
    return answer.jobs().stream().map(job -> job.history().getFirst().job()).toList();
  }

  @Test
  void claimWhoseCommitIsRepeatedLeavesNoJobBehind() {
    Intakes.enqueue(store, submitted(1), null).join();
    store.own(owner);
    owner.await(LanesSeen.class, _ -> true);

    unreliable.breakNext(Fault.AFTER, 1);
    store.claim(StoredJobs.claim(Lanes.of(submitted(1).spec()), 1));

    await().atMost(Duration.ofSeconds(30)).until(() -> store.isClaimed(job(1)));
  }

  @Test
  void jobThatADatabaseFailoverRevertsToUnfinishedIsRecovered() {
    store.own(owner);
    Intakes.admit(store, submitted(1), null, null).join();
    String history =
        TestSql.reads(database).sql("SELECT history FROM jobs").query(String.class).single();
    store.append(refused(1), null).join();

    failOver(
        "UPDATE jobs SET status = 'QUEUED', outcome = NULL, finished_at = NULL, history = ?",
        history);

    assertThat(owner.await(Recovered.class, _ -> true).history()).containsExactly(submitted(1));
    assertThat(store.find(job(1)).orElseThrow().status()).isEqualTo(JobStatus.QUEUED);
    store.append(refused(1), null).join();
  }

  @Test
  void jobsThatTheStoreLacksAreGoneAfterALostConnection() {
    store.own(owner);
    for (int number = 1; number <= 3; number++) {
      Intakes.admit(store, submitted(number), null, null).join();
    }
    store.append(refused(3), null).join();

    failOver("DELETE FROM jobs WHERE id > ?", Columns.id(job(1)));

    assertThat(owner.await(Disowned.class, _ -> true).jobs()).containsExactly(job(2));
    // The scheduler reads the histories of the jobs that it has suspended.
    assertThat(store.unfinished(job(2)::equals)).isEmpty();
    assertThat(store.find(job(2))).isEmpty();
    assertThat(store.find(job(3))).isEmpty();
    store.append(refused(1), null).join();
  }

  /** Takes commits back, as a standby that has missed them does, and breaks the connection. */
  private void failOver(String change, Object value) {
    database.writer().submit(rows -> rows.add(TestSql.of(rows, change, value))).join();
    unreliable.breakNext(Fault.BEFORE, 1);
    database.writer().submit(_ -> {}).join();
  }

  @Test
  void clientWithVeryManyLanesHidesNoLaneOfAnotherClient() {
    List<JobEvent.Submitted> crowd =
        IntStream.rangeClosed(1, 450)
            .mapToObj(i -> submitted(i, "mallory", options -> options.workers(Set.of(peer(i)))))
            .toList();
    List<JobEvent.Submitted> others =
        IntStream.rangeClosed(501, 520)
            .mapToObj(i -> submitted(i, "client " + i, options -> options))
            .toList();
    Stream.concat(crowd.stream(), others.stream())
        .map(job -> Intakes.enqueue(store, job, null))
        .toList()
        .forEach(CompletableFuture::join);
    LaneScan scan =
        new LaneScan(
            new JobTables(SELF, database, InstantSource.system()),
            storageOf(store).queue.order(),
            new LaneCursors());

    Set<Long> seen = new HashSet<>();
    for (int round = 1; round <= 3; round++) {
      List<Long> lanes = scan.run(_ -> {}).stream().map(LanesSeen.Count::lane).toList();
      assertThat(lanes).containsAll(lanes(others)).hasSizeLessThanOrEqualTo(200 + others.size());
      seen.addAll(lanes);
    }
    assertThat(seen).hasSize(crowd.size() + others.size()).containsAll(lanes(crowd));
  }

  @Test
  void limitedLaneScanAlwaysFindsPlainJobsAndReportsLanesBeyondItsLimit() {
    List<JobEvent.Submitted> pinned =
        IntStream.rangeClosed(2, 451)
            .mapToObj(i -> submitted(i, "ada", options -> options.workers(Set.of(peer(i)))))
            .toList();
    Intakes.enqueueAll(store, pinned).join();
    enqueue(1);
    JobTables tables = new JobTables(SELF, database, InstantSource.system());
    LaneScan scan = new LaneScan(tables, storageOf(store).queue.order(), new LaneCursors());
    long filled = lanes(pinned).getFirst();
    long empty = Lanes.oversized(filled);

    // The third scan reaches the end of the large group, and the fourth begins it again.
    for (int round = 1; round <= 4; round++) {
      assertThat(scan.run(_ -> {}))
          .map(LanesSeen.Count::lane)
          .contains(LANE)
          .hasSize(round == 3 ? 51 : 201);
      assertThat(scan.firstJobsBeyondScanLimit(Set.of(LANE, filled, empty)))
          .map(JobSpec::id)
          .containsExactly(job(2));
    }
  }

  @ParameterizedTest
  @CsvSource({"0, false", "9, true", "300000, false", "300000, true"})
  void resultBecomesAWaitingPayloadThatOutlivesItsJob(int size, boolean endsFirst) {
    Content result = Content.of("image/png", "x".repeat(size).getBytes(UTF_8));
    JobEvent.Submitted chained = submitted(2, "ada", options -> options.payloadFrom(job(1)));
    store.own(owner);
    Intakes.admit(store, submitted(1), null, null).join();
    Runnable end =
        () ->
            StoredJobs.success(1, result)
                .forEach(
                    event ->
                        store
                            .append(event, event instanceof JobEvent.Concluded ? result : null)
                            .join());
    Runnable submit = () -> Intakes.enqueue(store, chained, null).join();

    (endsFirst ? List.of(end, submit) : List.of(submit, end)).forEach(Runnable::run);
    owner.await(LanesSeen.class, it -> !it.lanes().isEmpty());
    delete(1);

    long inRow = result.hasBlobs() ? PackedContent.pack(result).length : size;
    await().atMost(Duration.ofSeconds(90)).until(() -> store.queue().size("ada").bytes() == inRow);
    storageOf(store).maintenance.fileRetention().apply();
    assertThat(store.files().neededBytes("ada")).isEqualTo(result.hasBlobs() ? size : 0);
    store.claim(StoredJobs.claimWithoutAwards(Lanes.of(chained.spec().withPayload(result)), 1));
    Content payload =
        Job.of(owner.await(Claimed.class, _ -> true).jobs().getFirst().history()).spec().payload();
    assertThat(payload.from(result.bytes()))
        .isEqualTo(Content.of("image/png;piped=true", result.body()));
    assertThat(payload.bytes().array()).isEqualTo(result.bytes().array());
    store.append(refused(2), null).join();
    delete(2);
    assertThat(count("jobs") + count("file_uses")).isZero();
    assertThat(database.blobs().contains(result.digest(), size)).isFalse();
  }

  @Test
  void successorsAreFreedInPortions() {
    int successors = 600;
    Intakes.admit(store, submitted(1), null, null).join();
    Intakes.enqueueAll(
            store,
            IntStream.range(0, successors)
                .mapToObj(i -> submitted(2 + i, "ada", options -> options.after(List.of(job(1)))))
                .toList())
        .join();
    Content result = Content.of("text/plain", new byte[1]);
    for (JobEvent event : StoredJobs.success(1, result)) {
      store.append(event, event instanceof JobEvent.Concluded ? result : null).join();
    }

    assertThat(promote()).as("another pass has to follow").isTrue();
    assertThat(count("jobs WHERE waits_for = 'PREDECESSOR'")).isBetween(1, successors / 2);
    assertThat(promote()).isFalse();
    assertThat(count("jobs WHERE waits_for = 'WORKER'")).isEqualTo(successors);
  }

  private boolean promote() {
    JobTables tables = new JobTables(SELF, database, InstantSource.system());
    return database
        .writer()
        .call(batch -> new Promotion(batch, tables, Instant.now()).run().hasMore())
        .join();
  }

  @ParameterizedTest
  @EnumSource
  void rewardsAreAddedOnceIfACommitIsRepeatedAndOutliveTheirJobs(Fault fault) {
    Content result = JobSamples.content("done");
    // The first job is done twice, so that its worker has two rewards.
    for (int number : List.of(1, 2, 1)) {
      Intakes.admit(store, submitted(number), null, null).join();
      store.append(StoredJobs.success(number, result).getFirst(), null).join();
      unreliable.breakNext(fault, 1);
      store.appendAll(StoredJobs.rewarded(number, result, 5), result).join();
      delete(number);
      storageOf(store).cache.remove(job(number));
    }

    assertThat(count("jobs")).isZero();
    assertThat(storageOf(store).queues().rewards(null))
        .containsExactlyInAnyOrder(earned("2030-01", 1, 10), earned("2030-01", 2, 5));
  }

  @Test
  void rewardsCountInTheMonthInWhichTheirJobsEnd() {
    Content result = JobSamples.content("done");
    Instant february = Instant.parse("2030-02-01T00:00:00Z");
    for (int number = 1; number <= 3; number++) {
      Intakes.admit(store, submitted(number), null, null).join();
      store.append(StoredJobs.success(number, result).getFirst(), null).join();
      store
          .appendAll(StoredJobs.rewarded(number, result, 5, february.plusNanos(2 - number)), result)
          .join();
    }
    Queues queues = storageOf(store).queues();

    List<Earnings> all = queues.rewards(null);
    assertThat(all)
        .containsExactlyInAnyOrder(
            earned("2030-01", 3, 5), earned("2030-02", 1, 5), earned("2030-02", 2, 5));
    assertThat(queues.rewards("2030-01")).containsExactly(all.getFirst());
    assertThat(queues.rewards("")).isEmpty();
  }

  /** Each job of these tests earns 5. */
  private static Earnings earned(String month, int worker, long reward) {
    return new Earnings(month, Payee.machine(peer(worker)), reward, reward / 5);
  }

  @Test
  void ageOfAQueueCountsFromTheEndOfABackoff() {
    enqueue(1);
    change(1, "waits_for = 'TIME', due_at = 0, wake_at = " + Duration.ofSeconds(50).toNanos());
    promote();

    var counts = new QueueCounts(new JobTables(SELF, database, InstantSource.system()), database);
    assertThat(counts.byType(Instant.ofEpochSecond(60)).values())
        .extracting(Queues.State::longestWait)
        .containsExactly(Duration.ofSeconds(10));
  }

  @Test
  void headsShowTheStatusOfStoredJobs() {
    Intakes.enqueue(store, submitted(1), null).join();
    Intakes.admit(store, submitted(2), null, null).join();
    store.append(refused(2), null).join();
    List<JobId> ids = List.of(job(1), job(2), job(3));

    assertThat(store.heads(ids))
        .noneMatch(JobHead::hasPlainResult)
        .map(it -> it.status().name())
        .containsExactlyInAnyOrder("QUEUED", "REFUSED");
    assertThat(store.plainResults(ids)).isEmpty();
  }

  @Test
  void unfinishedAmongLeavesOutFinishedAndUnknownJobs() {
    Intakes.enqueue(store, submitted(1), null).join();
    Intakes.admit(store, submitted(2), null, null).join();
    store.append(refused(2), null).join();

    assertThat(store.unfinishedAmong(List.of(job(1), job(2), job(3)))).containsExactly(job(1));
  }

  @Test
  void claimMovesAJobThatIsTooLargeToALaneOfItsOwn() {
    enqueue(100, 1);
    Claim small = StoredJobs.claim(LANE, 2, submitted(1).spec().payload().size());

    assertThat(run(small).rest()).isEqualTo(Rest.MORE);

    assertThat(awarded(run(small))).containsExactly(job(1));
    assertThat(awarded(run(StoredJobs.claim(Lanes.oversized(LANE), 2)))).containsExactly(job(100));
  }

  @Test
  void claimStoresTheAwardsInItsOwnTransaction() {
    enqueue(1, 2, 3);

    assertThat(claim(2).rest()).isEqualTo(Rest.MORE);

    assertThat(store.history(job(2))).hasSize(2).last().isInstanceOf(JobEvent.Awarded.class);
    assertThat(Stream.of(1, 2, 3).map(number -> store.find(job(number)).orElseThrow().worker()))
        .containsExactly(peer(1), peer(2), null);
    assertThat(count("jobs WHERE status = 'DIALING' AND owner = '" + SELF + "'")).isEqualTo(2);
  }

  @Test
  void claimTakesNothingFromAPausedQueue() {
    enqueue(1);
    storageOf(store).queues().setPaused(ECHO, true);

    assertThat(claim(1).rest()).isEqualTo(Rest.LIMITED);

    assertThat(store.history(job(1))).hasSize(1);
    storageOf(store).queues().setPaused(ECHO, false);
    assertThat(awarded(claim(1))).containsExactly(job(1));
  }

  @Test
  void claimAwardsAsManyJobsAsTheRateAllows() {
    enqueue(1, 2, 3, 4);
    storageOf(store).queues().setRateLimit(ECHO, new Queues.Rate(3, Duration.ofHours(1)));
    assertThat(awarded(claim(1))).containsExactly(job(1));

    LaneClaim.Result result = claim(3);

    assertThat(awarded(result)).containsExactly(job(2), job(3));
    assertThat(result.rest()).isEqualTo(Rest.LIMITED);
    assertThat(result.next().orElseThrow().id()).isEqualTo(job(4));
    assertThat(claim(3).jobs()).isEmpty();
  }

  @Test
  void claimAwardsNoCancelledJob() {
    enqueue(1, 2, 3);
    change(2, "cancellation = 'no need'");

    assertAwardsEndAtTheSecondJob();
  }

  @Test
  void claimAwardsNoExpiredJob() {
    enqueue(1, 2, 3);
    change(2, "expires_at = 0");

    assertAwardsEndAtTheSecondJob();
  }

  @Test
  void claimLeavesTheAwardOfARetryToTheScheduler() {
    var award = (JobEvent.Awarded) StoredJobs.success(2, JobSamples.content("done")).getFirst();
    enqueue(1);
    Intakes.admit(store, submitted(2), null, award).join();
    store
        .append(
            new JobEvent.AttemptEnded(
                job(2), START, award.attempt(), AttemptEnd.WORK_FAILED, "", null),
            null)
        .join();
    store.giveBack(job(2), Duration.ZERO).join();
    enqueue(3);

    assertAwardsEndAtTheSecondJob();
    assertThat(store.find(job(2)).orElseThrow().attempts()).hasSize(1);
  }

  /** The third job is claimed without an award too, so that it cannot overtake the second. */
  private void assertAwardsEndAtTheSecondJob() {
    LaneClaim.Result result = claim(3);
    assertThat(result.jobs()).map(it -> it.row().id()).containsExactly(job(1), job(2), job(3));
    assertThat(awarded(result)).containsExactly(job(1));
    assertThat(count("jobs WHERE owner IS NOT NULL AND waits_for IS NULL")).isEqualTo(3);
    assertThat(store.history(job(3))).hasSize(1);
  }

  @Test
  void claimEndsADamagedJobAndDeliversTheOthers() {
    enqueue(1, 2, 3);
    change(2, "history = 'damaged'");
    store.own(owner);

    store.claim(StoredJobs.claim(LANE, 3));

    assertThat(ids(owner.await(Claimed.class, _ -> true))).contains(job(1), job(3));
    assertThat(store.find(job(2)).orElseThrow().status()).isEqualTo(JobStatus.FAILED);
  }

  @Test
  void claimFreesTheUniqueKeyOfAnAwardedJob() {
    assertThat(enqueueUnique(1)).isInstanceOf(Submission.Accepted.class);
    assertThat(enqueueUnique(2)).isInstanceOf(Submission.Repeated.class);

    assertThat(awarded(claim(1))).containsExactly(job(1));

    assertThat(enqueueUnique(3)).isInstanceOf(Submission.Accepted.class);
  }

  private Submission enqueueUnique(int number) {
    return Intakes.enqueue(store, submitted(number, "ada", options -> options.uniqueKey("u")), null)
        .join();
  }

  @ParameterizedTest
  @EnumSource
  void claimWhoseCommitIsRepeatedAwardsAJobOnce(Fault fault) {
    enqueue(1);

    unreliable.breakNext(fault, 1);
    claim(1);

    assertThat(store.history(job(1))).hasSize(2).last().isInstanceOf(JobEvent.Awarded.class);
  }

  private void enqueue(int... numbers) {
    IntStream.of(numbers).forEach(number -> Intakes.enqueue(store, submitted(number), null).join());
  }

  private void change(int number, String assignment) {
    String update = "UPDATE jobs SET " + assignment + " WHERE id = ?";
    database
        .writer()
        .submit(rows -> rows.execute(TestSql.of(rows, update, Columns.id(job(number)))))
        .join();
  }

  private LaneClaim.Result claim(int jobs) {
    return run(StoredJobs.claim(LANE, jobs));
  }

  /** Runs only the transaction of a claim, so that no task of the store competes for the jobs. */
  private LaneClaim.Result run(Claim claim) {
    JobTables tables = new JobTables(SELF, database, InstantSource.system());
    var lane =
        new LaneClaim(
            tables, (SqlQueues) storageOf(store).queues(), claim, LaneCursors.Place.START, null);
    return database.writer().call(batch -> lane.run(batch, begin)).join();
  }

  private static List<JobId> awarded(LaneClaim.Result result) {
    return result.jobs().stream()
        .filter(it -> it.awarded() != null)
        .map(it -> it.row().id())
        .toList();
  }

  @Test
  void logThatIsSentAgainIsStoredOnceAndDeletedWithItsJob() {
    Intakes.admit(store, submitted(1), null, null).join();
    log(1, "a");
    log(2, "b");
    log(3, "abc");
    log(4, "d");

    assertThat(logAfter(0)).isEqualTo("abcd");
    assertThat(logAfter(2)).isEqualTo("cd");
    assertThat(store.logs().read(new AttemptId(job(1), 2), 0)).isEmpty();
    store.append(refused(1), null).join();
    delete(1);
    log(5, "e");
    assertThat(count("job_logs")).isZero();
  }

  @Test
  void logKeepsOnlyItsEndWhateverPositionsAWorkerClaims() {
    Intakes.admit(store, submitted(1), null, null).join();
    String text = "€".repeat(10_000);

    IntStream.rangeClosed(1, 9).forEach(number -> log(30_000L * number, text));
    assertThat(logAfter(0)).isEqualTo("€".repeat(LogPiece.MAX_SIZE / 3));
    assertThat(count("job_logs")).isEqualTo(3);

    IntStream.range(0, 9).forEach(number -> log(Long.MAX_VALUE - number, text));
    assertThat(logAfter(0)).isEqualTo(text);
    assertThat(count("job_logs")).isOne();
  }

  private void log(long end, String text) {
    store
        .logs()
        .append(new AttemptId(job(1), 1), new LogPiece(end, Bytes.wrap(text.getBytes(UTF_8))));
    database.writer().submit(_ -> {}).join();
  }

  private String logAfter(long position) {
    return store.logs().read(new AttemptId(job(1), 1), position).orElseThrow().text().text();
  }

  private void delete(int number) {
    JobTables tables = new JobTables(SELF, database, InstantSource.system());
    database
        .writer()
        .submit(rows -> new JobDeletions(tables).delete(rows, List.of(job(number))))
        .join();
    Sweeps.unpinJobs(database.folder());
    var _ = storageOf(store).maintenance.fileRetention().apply();
  }

  private int count(String table) {
    return TestSql.reads(database)
        .sql("SELECT count(*) FROM " + table)
        .query(Integer.class)
        .single();
  }

  private static List<Long> lanes(List<JobEvent.Submitted> jobs) {
    return jobs.stream().map(job -> Lanes.of(job.spec())).toList();
  }

  @ParameterizedTest
  @EnumSource
  void callbackWhoseClaimIsCommittedAgainSpendsOneAttempt(Fault fault) {
    Intakes.admit(store, StoredJobs.withCallback(submitted(1), "https://a.example"), null, null)
        .join();
    store.append(refused(1), null).join();
    CallbackStore callbacks = storageOf(store).callbacks();
    CallbackStore.Entry due = callbacks.pending(Set.of(), Set.of(), 1).getFirst();
    var attempt = due.with(due.status().attempted(Instant.EPOCH, Instant.EPOCH.plusSeconds(30)));

    unreliable.breakNext(fault, 1);

    assertThat(callbacks.claim(List.of(attempt))).containsExactly(attempt);
    assertThat(callbacks.pending(Set.of(), Set.of(), 1)).containsExactly(attempt);
  }
}
