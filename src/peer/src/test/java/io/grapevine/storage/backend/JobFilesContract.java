package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.JobStores.storageOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.queue.Overuse;
import io.grapevine.coordination.store.CallbackStore;
import io.grapevine.coordination.store.Retries;
import io.grapevine.coordination.tree.Child;
import io.grapevine.coordination.tree.ChildList;
import io.grapevine.files.DiskSpace;
import io.grapevine.files.FileFolder;
import io.grapevine.files.Sweeps;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.FileEntry;
import io.grapevine.job.FileList;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobOptionsBuilder;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.ListTypes;
import io.grapevine.job.Outcome;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.network.Networks;
import io.grapevine.network.TestPeer;
import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.maintenance.FileRetention;
import io.grapevine.storage.maintenance.ResultsQuota;
import io.grapevine.storage.maintenance.Retention;
import io.grapevine.storage.parents.ParentStep;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.TestSql;
import io.grapevine.testing.Intakes;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.Runners;
import io.grapevine.testing.Settings;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.WorkResult;
import io.grapevine.work.runner.HandlerCatalog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Which files a store keeps, on a real peer that does its own jobs. A file's bytes follow from its
 * name, and a run is called by the names of its payload's files. Each run waits for the test's
 * {@link #answer}. Parents take steps only within {@link #await}, and files are released only by
 * {@link #retain}.
 */
abstract class JobFilesContract {
  /** The size of each file, which has two pieces. */
  static final int SIZE = 150_000;

  /** A limit that no test reaches, in files. */
  static final int PLENTY = 1_000;

  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final Duration PROTECTION = Duration.ofHours(1);
  private static final Duration WITHIN_THE_HOUR = Duration.ofMinutes(55);
  static final Duration AFTER_THE_HOUR = Duration.ofMinutes(61);
  static final WorkType TYPE = new WorkType("convert");
  static final Content FAILURE = JobSamples.content("failure");
  private static final Content DONE = JobSamples.content("done");

  private final KeyPair identity = KeyPair.generate(new SecureRandom());
  private final Map<String, BlockingQueue<Content>> answers = new ConcurrentHashMap<>();
  private final List<String> runs = new CopyOnWriteArrayList<>();
  private final Map<Digest, String> names = new ConcurrentHashMap<>();
  private TestPeer peer;
  @TempDir Path directory;
  Database database;
  SqlJobStore store;

  abstract String url();

  void configure(Database opened) {}

  /** The digest of each copy of a blob that takes room in the store. */
  abstract List<Digest> copies();

  abstract void damage(Blob blob) throws IOException;

  /** Makes a blob vanish from the folder or the database, whichever has it. */
  void lose(Blob blob) throws IOException {
    Files.deleteIfExists(pathOf(blob));
    database
        .writer()
        .submit(
            rows ->
                rows.add(
                    TestSql.of(
                        rows,
                        "UPDATE blobs SET kept_until = -1 WHERE digest = ?",
                        (Object) blob.digest().toBytes())))
        .join();
  }

  /** Ends the protection of the blobs that still wait for their jobs. */
  void expireProtection() {
    Sweeps.unpinJobs(database.folder());
  }

  @BeforeEach
  void start() throws IOException {
    database = Database.open(DatabaseConfig.of(url()).withFolder(directory.resolve("files")));
    configure(database);
    store = JobStores.open(database, identity.peerId(), config(PLENTY), InstantSource.system());
    HandlerCatalog catalog = new HandlerCatalog(List.of(new Handler()));
    Map<WorkType, Integer> slots = Map.of(TYPE, 8);
    peer =
        TestPeer.of(
            () -> Networks.own(identity),
            setup ->
                setup
                    .store(store)
                    .catalog(catalog)
                    .worker(Settings.worker(slots).config(), Runners.of(catalog, slots)));
    storageOf(store).maintenance.fileRetention().close();
  }

  @AfterEach
  void stop() {
    peer.close();
    store.close();
    database.close();
  }

  @Test
  void sharedFileIsStoredOnceAndDeletedWithItsLastJob() {
    JobId first = run("ada", "model", DONE);
    JobId second = run("bob", "model", file("model"));
    assertThat(stored()).containsExactly("model");

    delete(first);
    assertThat(retain()).containsExactly("model");
    assertResult(second, "model");

    delete(second);
    assertThat(retain()).isEmpty();
  }

  @Test
  void fileCountsOnceInTheQuotaOfEachClientThatHasIt() {
    Stream.of("ada", "ada", "bob").forEach(client -> submit(client, file("model"), later()));
    assertThat(store.files().neededBytes("ada")).isEqualTo(SIZE);

    assertThat(retain(0, AFTER_THE_HOUR)).containsExactly("model");

    assertThat(store.files().neededBytes("ada")).isEqualTo(SIZE);
    assertThat(store.files().neededBytes()).isEqualTo(2 * SIZE);
    assertThat(store.queue().size("ada").bytes()).isLessThan(1_000);
    assertThat(store.files().newBytes("ada", Stream.of("model", "new", "new").map(this::blob)))
        .isEqualTo(SIZE);
  }

  @Test
  void fileIsFoundOnlyThroughItsJobOrItsClient() {
    JobId own = submit("ada", file("secret"), later());
    JobId other = submit("bob", file("other"), later());
    Digest digest = blob("secret").digest();

    assertThat(store.files().ofJob(own, digest)).isPresent();
    assertThat(store.files().ofClient("ada", digest)).isPresent();
    assertThat(store.files().ofJob(other, digest)).isEmpty();
    assertThat(store.files().ofClient("bob", digest)).isEmpty();
  }

  @Test
  void releasedResultCountsTowardsTheLimitOfUsedPayloads() {
    run("ada", "a", file("A"));
    store.release(List.of(run("ada", "b", file("B"))));
    Duration day = Duration.ofDays(1);
    var limits =
        new JobStoreConfig(day, day, PROTECTION, 1_000, 0, (long) PLENTY * SIZE, PATIENCE, true);

    Sweeps.unpinJobs(database.folder());
    var _ = JobStores.fileRetention(storageOf(store).tables, limits, after(AFTER_THE_HOUR)).apply();

    assertThat(stored()).containsExactly("A");
  }

  @Test
  void treeReleasesEachPayloadWithItsChildAndTheResultsWithItsSuccess() {
    JobId tree = submit("video");
    answer("video", children(child("a"), child("b"), lastStep("logo")));
    answer("a", file("A"));
    await(() -> peer.counts(tree).succeeded() == 1);
    assertThat(retain(0, AFTER_THE_HOUR)).containsExactly("A", "b", "logo", "video");

    answer("b", file("B"));
    await(() -> runs.contains("A B logo"));
    assertThat(retain(0, AFTER_THE_HOUR)).containsExactly("A", "B", "logo", "video");

    answer("A B logo", file("merged"));
    assertResult(tree, "merged");
    assertThat(retain()).containsExactly("merged", "video");
  }

  @Test
  void batchKeepsTheResultsOfItsItems() {
    answer("", file("A"));
    JobId batch =
        submit("ada", Content.of(ListTypes.ITEMS, "1\n".getBytes(UTF_8)), JobOptions.builder());
    assertResult(batch, "A");
    JobId item = peer.ended(batch, 0).getFirst().job();

    assertThat(retain(PLENTY, AFTER_THE_HOUR)).containsExactly("A");
    assertThat(store.files().ofJob(item, blob("A").digest())).isPresent();
    assertThat(retain(0, AFTER_THE_HOUR)).isEmpty();
  }

  @Test
  void payloadsAndResultsHaveSeparateLimitsAndTheLargestClientLosesItsOldestFirst() {
    run("bob", "oldest", file("OLDEST"));
    run("ada", "a", file("A"));
    run("ada", "b", file("B"));

    assertThat(retain(3, AFTER_THE_HOUR)).hasSize(6);
    assertThat(retain(2, AFTER_THE_HOUR)).containsExactly("B", "OLDEST", "b", "oldest");
  }

  @Test
  void payloadAboveTheSizeLimitEvictsNoOtherFileOrJob() {
    run("ada", "a", DONE);
    run("ada", "b", Content.of(Content.BINARY, new byte[3 * SIZE]));
    List<JobId> deleted = new ArrayList<>();

    new Retention(
            database,
            storageOf(store).tables,
            storageOf(store).maintenance.counts(),
            config(2),
            after(AFTER_THE_HOUR),
            deleted::add)
        .apply();

    assertThat(deleted).isEmpty();
    assertThat(retain(2, AFTER_THE_HOUR)).containsExactly("a", "b");
  }

  @Test
  void changedProtectionAppliesToTheFilesThatAreAlreadyStored() {
    run("ada", "a", file("A"));
    assertThat(retain(PLENTY, AFTER_THE_HOUR)).contains("A");

    assertThat(retain(JobStores.protecting(Duration.ofHours(3), config(0)), AFTER_THE_HOUR))
        .containsExactly("A");
    assertThat(retain(JobStores.protecting(Duration.ofMinutes(1), config(0)), WITHIN_THE_HOUR))
        .isEmpty();
  }

  @Test
  void resultLosesItsProtectionOnlyWhenItsOwnerDownloadsItFromItsJob() {
    JobId first = run("ada", "a", file("A"));
    JobId second = run("ada", "b", file("A"));
    JobId other = run("ada", "c", file("C"));
    assertThat(retain(0, WITHIN_THE_HOUR)).containsExactly("A", "C");

    download(other, "admin", "C");
    download(first, "ada", "A");
    assertThat(retain(0, WITHIN_THE_HOUR)).containsExactly("A", "C");

    download(second, "ada", "A");
    assertThat(retain(0, WITHIN_THE_HOUR)).containsExactly("C");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void fileOfABatchLosesItsProtectionWhenItIsDownloadedFromTheBatchOrFromItsItem(
      boolean isFromItem) {
    answer("", file("A"));
    JobId batch =
        submit("ada", Content.of(ListTypes.ITEMS, "1\n".getBytes(UTF_8)), JobOptions.builder());
    assertResult(batch, "A");
    assertThat(retain(0, WITHIN_THE_HOUR)).containsExactly("A");

    download(isFromItem ? peer.ended(batch, 0).getFirst().job() : batch, "ada", "A");

    assertThat(retain(0, WITHIN_THE_HOUR)).isEmpty();
  }

  private void download(JobId job, String client, String name) {
    store.files().recordDownload(job, client, List.of(blob(name).digest())).join();
  }

  @Test
  void protectedFilesDisplaceOlderResultsAndThenStopTheirClient() {
    download(run("bob", "b", file("B")), "bob", "B");
    run("ada", "a", file("A"));
    JobId last = run("ada", "c", file("C"));
    var quota = new ResultsQuota(storageOf(store).tables, config(2), InstantSource.system());
    var retention =
        new FileRetention(
            database, storageOf(store).tables.files(), quota, config(2), InstantSource.system());
    Sweeps.unpinJobs(database.folder());

    var _ = retention.apply();
    assertThat(stored()).contains("A", "C").doesNotContain("B");
    assertThat(quota.overuseOf("ada")).contains(new Overuse(2 * SIZE, 2 * SIZE, PROTECTION));
    assertThat(quota.overuseOf("bob")).isEmpty();

    download(last, "ada", "C");
    var _ = retention.apply();
    assertThat(quota.overuseOf("ada")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "null, null, false",
    "null, 1, true",
    "null, , false",
    "1, , true",
    "failure, , true"
  })
  void batchIsProtectedIfAnItemLeavesSomethingToFetch(
      String first, @Nullable String second, boolean isProtected) {
    answer("", first.equals("failure") ? FAILURE : Content.of(Content.JSON, first.getBytes(UTF_8)));
    JobId batch =
        submit("ada", Content.of(ListTypes.ITEMS, "1\n2\n".getBytes(UTF_8)), JobOptions.builder());
    await(() -> peer.counts(batch).succeeded() + peer.counts(batch).failed() == 1);
    if (second == null) {
      peer.coordination.cancelAll(List.of(store.find(batch).orElseThrow().spec()), "enough");
    } else {
      answer("", Content.of(Content.JSON, second.getBytes(UTF_8)));
    }
    ended(batch);

    assertThat(deleteUnprotected().contains(batch)).isEqualTo(!isProtected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"null", "1"})
  void treeIsProtectedIfItsLastStepHasAResult(String result) {
    answer("a", file("A"));
    answer("A logo", Content.of(Content.JSON, result.getBytes(UTF_8)));
    JobId tree = run("ada", "video", children(child("a"), lastStep("logo")));

    assertThat(deleteUnprotected().contains(tree)).isEqualTo(result.equals("null"));
  }

  private List<JobId> deleteUnprotected() {
    List<JobId> deleted = new ArrayList<>();
    JobStoreConfig none =
        JobStores.protecting(PROTECTION, JobStores.config(Duration.ofDays(1), 0, 0, PATIENCE));
    new Retention(
            database,
            storageOf(store).tables,
            storageOf(store).maintenance.counts(),
            none,
            after(WITHIN_THE_HOUR),
            deleted::add)
        .apply();
    return deleted;
  }

  @Test
  void resultIsProtectedOutsideTheQuotaForWaitingJobsAndItsJobOutlivesIt() {
    JobId job = run("ada", "a", file("A"));
    assertThat(retain(0, WITHIN_THE_HOUR)).containsExactly("A");
    assertThat(store.files().neededBytes("ada")).isZero();
    assertThat(store.files().isAnyGone(job, file("A"))).isFalse();

    assertThat(retain(0, AFTER_THE_HOUR)).isEmpty();

    storageOf(store).cache.clear();
    assertThat(ended(job).status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(store.files().isAnyGone(job, store.result(job).orElseThrow())).isTrue();
  }

  @Test
  void deadJobsKeepTheirFilesForAnHourAndThenLoseThemAfterTheResults() {
    JobId oldest = run("ada", "a", FAILURE);
    run("ada", "b", FAILURE);
    assertThat(retain(0, WITHIN_THE_HOUR)).containsExactly("a", "b");
    run("ada", "c", file("C"));

    assertThat(retain(2, AFTER_THE_HOUR)).containsExactly("a", "b", "c");
    assertThat(retain(1, AFTER_THE_HOUR)).containsExactly("b", "c");
    assertThatThrownBy(() -> retry(oldest)).hasMessageContaining("deleted to free disk space");
  }

  @Test
  void pendingCallbackHoldsTheFilesOfItsJob() {
    answer("a", file("A"));
    ended(submit("ada", file("a"), JobOptions.builder().callback("http://a.example/")));
    assertThat(retain(0, AFTER_THE_HOUR)).contains("A");

    CallbackStore callbacks = storageOf(store).callbacks();
    CallbackStore.Entry callback = callbacks.pending(Set.of(), Set.of(), 1).getFirst();
    callbacks.record(callback.with(callback.status().delivered()));

    assertThat(retain(0, AFTER_THE_HOUR)).isEmpty();
  }

  @Test
  void pipedResultIsHeldForItsSuccessorAndOutlivesItsJob() throws IOException {
    JobId source = run("ada", "a", file("A"));
    // Without its watch, the queue does not pass the result on before the restart.
    storageOf(store).queue.watch().close();
    JobId successor =
        submit("ada", JobRequest.PENDING_PAYLOAD, JobOptions.builder().payloadFrom(source));
    assertThat(retain(0, AFTER_THE_HOUR)).containsExactly("A");

    restart();
    await(() -> runs.contains("A"));
    assertThat(store.files().ofJob(successor, blob("A").digest())).isPresent();

    answer("A", file("B"));
    assertResult(successor, "B");
    delete(source);
    assertThat(retain()).containsExactly("A", "B");
  }

  @Test
  void uploadCountsInTheQuotaForAnHourOrUntilAJobHasIt() {
    store.files().upload("ada", blob("used"));
    store.files().upload("ada", blob("unused"));
    assertThat(retain(0, WITHIN_THE_HOUR)).containsExactly("unused", "used");
    assertThat(store.files().neededBytes("ada")).isEqualTo(2 * SIZE);

    run("ada", "used", DONE);
    run("bob", "unused", DONE);

    assertThat(retain(0, WITHIN_THE_HOUR)).containsExactly("unused");
    assertThat(retain(PLENTY, AFTER_THE_HOUR)).isEmpty();
  }

  /** Runs a tree in which only the grandchild c fails. Both last steps have a file of their own. */
  private JobId failedTree() {
    answer("a", file("A"));
    answer("inner", children(child("b"), child("c"), lastStep("stamp")));
    answer("b", file("B"));
    answer("c", FAILURE);
    JobId tree = run("ada", "video", children(child("a"), child("inner"), lastStep("logo")));
    assertThat(retain()).containsExactly("A", "B", "c", "inner", "logo", "stamp", "video");
    runs.clear();
    return tree;
  }

  private void assertCompletesFailedTree(JobId retry) {
    assertThat(retain(0, AFTER_THE_HOUR))
        .containsExactly("A", "B", "c", "inner", "logo", "stamp", "video");
    answer("c", file("C"));
    answer("B C stamp", file("I"));
    answer("A I logo", file("merged"));

    assertResult(retry, "merged");
    assertThat(runs).containsExactly("c", "B C stamp", "A I logo");
    assertThat(retain(0, AFTER_THE_HOUR)).isEmpty();
  }

  @Test
  void retryHoldsTheFilesOfANestedTreeAndRunsOnlyWhatHasFailed() throws Exception {
    assertCompletesFailedTree(retry(failedTree()));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void retryThatIsCancelledMidwayPassesTheFilesToTheNextRetry(int levelsMade) throws Exception {
    JobId tree = failedTree();
    storageOf(store).queues().setPaused(TYPE, true);
    JobId cancelled = retry(tree);
    for (int level = 0; level < levelsMade; level++) {
      takeSteps();
    }
    peer.coordination.cancelAll(List.of(store.find(cancelled).orElseThrow().spec()), "enough");
    assertThat(ended(cancelled).status()).isEqualTo(JobStatus.CANCELLED);
    storageOf(store).queues().setPaused(TYPE, false);

    assertCompletesFailedTree(retry(cancelled));
  }

  @Test
  void retryOfAJobTreeWithALostFileRestartsFromTheRoot() throws Exception {
    JobId tree = failedTree();
    assertThat(retain(1, AFTER_THE_HOUR)).containsExactly("video");
    answer("video", children(child("a")));
    answer("a", file("A"));

    assertResult(retry(tree), "A");
    assertThat(runs).containsExactly("video", "a");
  }

  @Test
  void retryOfABatchThatHasLostAFileIsRefused() {
    answer("", file("A"));
    answer("", FAILURE);
    JobId batch =
        submit("ada", Content.of(ListTypes.ITEMS, "1\n2\n".getBytes(UTF_8)), JobOptions.builder());
    ended(batch);
    assertThat(retain(0, AFTER_THE_HOUR)).isEmpty();

    assertThatThrownBy(() -> retry(batch)).hasMessageContaining("as a new batch");
  }

  @Test
  void retryIsRefusedOnceItWouldRepeatASucceededAtMostOnceJob() throws Exception {
    Child once =
        new Child(TYPE, file("a"), JobOptions.builder().delivery(Delivery.AT_MOST_ONCE).build());
    answer("a", file("A"));
    answer("b", FAILURE);
    answer("b", FAILURE);
    JobId retry = retry(run("ada", "video", children(once, child("b"))));
    ended(retry);
    assertThat(retain(1, AFTER_THE_HOUR)).containsExactly("video");

    assertThatThrownBy(() -> retry(retry)).hasMessageContaining("AT_MOST_ONCE");
  }

  @Test
  void lostListThatALaterJobHasReplacedRefusesNoRetry() throws Exception {
    Child once =
        new Child(TYPE, file("a"), JobOptions.builder().delivery(Delivery.AT_MOST_ONCE).build());
    answer("a", file("A"));
    answer("b", FAILURE);
    JobId lost = run("ada", "video", children(once, child("b")));
    assertThat(retain(1, AFTER_THE_HOUR)).containsExactly("video");
    // Only an earlier build has allowed this retry.
    answer("video", children(child("b")));
    answer("b", FAILURE);
    JobId afresh = ended(submit("ada", file("video"), JobOptions.builder().retryOf(lost))).job();
    answer("b", file("B"));

    assertResult(retry(afresh), "B");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void filesOfASeriesAreReleasedOnlyWithItsLatestJob(boolean isLatest) throws Exception {
    JobId tree = failedTree();
    answer("c", FAILURE);
    JobId retry = retry(tree);
    ended(retry);
    List<String> all = retain();

    store.release(List.of(isLatest ? retry : tree));

    assertThat(retain(0, WITHIN_THE_HOUR)).isEqualTo(isLatest ? List.of() : all);
  }

  @Test
  void pendingCallbackOfAnEarlierJobHoldsTheFilesOfItsSeries() throws Exception {
    answer("a", FAILURE);
    answer("a", file("A"));
    JobId dead =
        ended(submit("ada", file("a"), JobOptions.builder().callback("http://a.example/"))).job();
    JobId retry = ended(retry(dead)).job();

    deliverCallback(retry);
    assertThat(retain(0, AFTER_THE_HOUR)).containsExactly("A", "a");

    deliverCallback(dead);
    assertThat(retain(0, AFTER_THE_HOUR)).isEmpty();
  }

  private void deliverCallback(JobId job) {
    CallbackStore callbacks = storageOf(store).callbacks();
    callbacks.pending(Set.of(), Set.of(), 2).stream()
        .filter(callback -> callback.job().equals(job))
        .forEach(callback -> callbacks.record(callback.with(callback.status().delivered())));
  }

  @Test
  void deletionSparesAFileThatIsNamedAfterItWasFoundUnused() {
    Content kept = store.keep(JobSamples.job(1), file("a"));
    expireProtection();
    CompletableFuture<Void> gate = new CompletableFuture<>();
    CompletableFuture<Void> reached = new CompletableFuture<>();
    var _ =
        database
            .writer()
            .submit(
                _ -> {
                  reached.complete(null);
                  gate.join();
                });
    reached.join();

    // The job and the deletion wait behind the gate, and so share the next transaction.
    var write = Intakes.enqueue(store, waiting(1, kept), null);
    Thread deletion = Thread.ofPlatform().start(() -> database.blobs().deleteUnused(() -> true));
    JobTreesContract.await(() -> deletion.getState() == Thread.State.WAITING);
    gate.complete(null);
    write.join();
    JobTreesContract.await(() -> !deletion.isAlive());

    assertThat(read(kept)).isEqualTo("a");
  }

  @Test
  void jobWhoseFileWasDeletedBeforeItsWriteIsNotStored() {
    Content kept = store.keep(JobSamples.job(1), file("a"));
    database.blobs().deleteUnused(() -> true);
    assertThat(stored()).containsExactly("a");
    expireProtection();
    assertThat(retain()).isEmpty();

    assertThatThrownBy(Intakes.enqueue(store, waiting(1, kept), null)::join)
        .hasStackTraceContaining("is missing");
    assertThat(store.find(JobSamples.job(1))).isEmpty();
  }

  @Test
  void leftoversOfACrashAreDeleted() throws IOException {
    submit("ada", file("named"), later());
    var _ = store.keep(JobSamples.job(1), file("unnamed"));
    FileFolder.Scope request = database.folder().open(DiskSpace::forFiles);
    var _ = request.add(file("arrived"));
    Path draft = Files.createDirectory(request.newFolderPath());

    restart();
    expireProtection();

    assertThat(retain()).containsExactly("named");
    assertThat(draft).doesNotExist();
    assertThat(pathOf(blob("arrived"))).doesNotExist();
  }

  @Test
  void vanishedFileCountsAsLost() throws IOException {
    store.files().upload("ada", blob("a"));
    store.files().upload("ada", blob("b"));

    lose(blob("a"));

    assertThat(store.files().isLost(blob("a").digest(), SIZE)).isTrue();
    assertThat(store.files().isLost(blob("b").digest(), SIZE)).isFalse();
  }

  @Test
  void ownJobEndsIfItsResultNamesAVanishedFileOfItsPayload() throws IOException {
    JobId job = submit("a");
    await(() -> runs.contains("a"));
    Content payload = store.payload(job).orElseThrow();

    lose(blob("a"));
    answer("a", payload);

    ended(job);
  }

  @Test
  void smallResultThatIsNotJsonIsStoredAsAFileOfItsParent() throws IOException {
    Content text = Content.of("text/plain", "some text".getBytes(UTF_8));
    names.put(text.body().digest(), "text");
    answer("a", text);
    JobId parent = run("ada", "p", children(child("a")));

    restart();

    assertResult(parent, "text");
  }

  @Test
  void damagedFileIsReplacedByTheNextUpload() throws IOException {
    JobId job = run("ada", "a", file("A"));
    damage(blob("A"));
    assertThatThrownBy(() -> assertResult(job, "A")).matches(DamagedDataException::isCauseOf);
    await(() -> store.files().ofClient("ada", blob("A").digest()).isEmpty());

    store.files().upload("ada", blob("A"));

    assertThat(retain()).containsExactly("A", "a");
    assertResult(job, "A");
    assertThat(store.result(job).orElseThrow().isDamaged()).isFalse();
  }

  Blob blob(String name) {
    Blob blob = Blob.of(Arrays.copyOf(name.getBytes(UTF_8), SIZE));
    names.put(blob.digest(), name);
    return blob;
  }

  Content file(String name) {
    return Content.ofFile(name, Content.BINARY, blob(name));
  }

  Path pathOf(Blob blob) {
    return database.folder().root().resolve(blob.digest().hex());
  }

  /** Reads all files of a content, and returns the names that belong to their bytes. */
  String read(Content content) {
    return String.join(
        " ", namesOf(content.files().stream().map(it -> Digest.of(it.blob().bytes().array()))));
  }

  private List<String> namesOf(Stream<Digest> digests) {
    return digests.map(it -> names.getOrDefault(it, it.hex())).sorted().toList();
  }

  List<String> stored() {
    return namesOf(copies().stream());
  }

  List<String> retain() {
    return retain(PLENTY, Duration.ZERO);
  }

  /** Makes a pass of retention at a later time, and returns the names of the files that remain. */
  List<String> retain(int maxFiles, Duration later) {
    return retain(config(maxFiles), later);
  }

  private List<String> retain(JobStoreConfig limits, Duration later) {
    Sweeps.unpinJobs(database.folder());
    JobStores.fileRetention(storageOf(store).tables, limits, after(later)).apply();
    return stored();
  }

  private static JobStoreConfig config(long maxFiles) {
    return JobStores.protecting(
        PROTECTION, JobStores.config(Duration.ofDays(1), 1_000, maxFiles * SIZE, PATIENCE));
  }

  private static InstantSource after(Duration time) {
    return InstantSource.offset(InstantSource.system(), time);
  }

  static Content children(Child... children) {
    return ChildList.of(List.of(children));
  }

  private Child child(String name) {
    return new Child(TYPE, file(name), JobOptions.DEFAULTS);
  }

  private Child lastStep(String name) {
    FileList own = FileList.of(List.of(new FileEntry("/own", name, Content.BINARY, blob(name))));
    Content arguments = Content.of(Content.JSON, Blob.of("{\"own\":null}".getBytes(UTF_8)), own);
    return new Child(TYPE, arguments, JobOptions.DEFAULTS, true, "results");
  }

  private static JobOptionsBuilder later() {
    return JobOptions.builder().delay(Duration.ofDays(1));
  }

  /** The submission of a job that no worker does. */
  JobEvent.Submitted waiting(int number, Content payload) {
    JobSpec job = StoredJobs.submitted(number).spec().withPayload(payload);
    return new JobEvent.Submitted(job.id(), Instant.now(), job, peer.id());
  }

  private JobId submit(String name) {
    return submit("ada", file(name), JobOptions.builder());
  }

  JobId submit(String client, Content payload, JobOptionsBuilder options) {
    return accepted(
        peer.coordination.submit(new JobRequest(TYPE, payload, options.build(), client, null)));
  }

  private static JobId accepted(Submission answer) {
    assertThat(answer).isInstanceOf(Submission.Accepted.class);
    return ((Submission.Accepted) answer).job().id();
  }

  /** Runs a job with one file to its end. */
  JobId run(String client, String name, Content result) {
    answer(name, result);
    return ended(submit(client, file(name), JobOptions.builder())).job();
  }

  JobId retry(JobId dead) throws Retries.NotRetriedException {
    return accepted(
        new Retries(store, peer.coordination)
            .retry(store.find(dead).orElseThrow(), JobOptions.DEFAULTS));
  }

  void delete(JobId job) {
    assertThat(store.delete(List.of(job))).containsExactly(job);
    await(() -> parents("job NOT IN (SELECT id FROM jobs)").isEmpty());
  }

  Outcome ended(JobId job) {
    await(() -> store.find(job).orElseThrow().status().isFinal());
    return requireNonNull(store.find(job).orElseThrow().outcome());
  }

  void assertResult(JobId job, String files) {
    assertThat(ended(job).failure()).isNull();
    assertThat(read(store.result(job).orElseThrow())).isEqualTo(files);
  }

  private void await(Callable<Boolean> condition) {
    JobTreesContract.await(
        () -> {
          takeSteps();
          return condition.call();
        });
  }

  private void takeSteps() throws IOException {
    for (JobId parent : parents("TRUE")) {
      try {
        ParentStep.takeStep(context(InstantSource.system()), parent, false);
      } catch (ParentStep.VersionConflictException _) {
        // The next step reads the parent again.
      }
    }
  }

  List<JobId> parents(String condition) {
    return TestSql.reads(database)
        .sql("SELECT job FROM fan_outs WHERE " + condition)
        .query(JobTables::id)
        .list();
  }

  ParentStep.Context context(InstantSource clock) {
    SqlBackend backend = storageOf(store);
    return backend.parentContext(peer.id(), peer.coordination.childPolicy(), clock);
  }

  void restart() throws IOException {
    stop();
    start();
  }

  void answer(String run, Content result) {
    answersTo(run).add(result);
  }

  private BlockingQueue<Content> answersTo(String run) {
    return answers.computeIfAbsent(run, _ -> new LinkedBlockingQueue<>());
  }

  private final class Handler implements WorkHandler {
    @Override
    public WorkType type() {
      return TYPE;
    }

    @Override
    public String description() {
      return "Returns what the test answers.";
    }

    @Override
    public String payloadSchema() {
      return "{}";
    }

    @Override
    public String example() {
      return "{}";
    }

    @Override
    public WorkResult run(WorkContext job) throws InterruptedException {
      String run = read(job.payload());
      runs.add(run);
      Content answer = answersTo(run).take();
      if (answer.equals(FAILURE)) {
        throw WorkFailedException.permanent(run + " is broken");
      }
      return new WorkResult(answer);
    }
  }
}
