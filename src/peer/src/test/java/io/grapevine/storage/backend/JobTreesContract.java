package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.JobStores.storageOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.tuple;

import io.grapevine.coordination.CoordinationConfig;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.queue.Queues.Earnings;
import io.grapevine.coordination.queue.StoreLimits;
import io.grapevine.coordination.queue.StoredQueue;
import io.grapevine.coordination.store.JobQuery;
import io.grapevine.coordination.store.Retries;
import io.grapevine.coordination.tree.ChildPolicy;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.files.DiskFullException;
import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.Concurrency;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FileEntry;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobOptionsBuilder;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.ListTypes;
import io.grapevine.job.Outcome;
import io.grapevine.job.Priority;
import io.grapevine.job.WaitReason.Cause;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.ledger.Payee;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.Networks;
import io.grapevine.network.TestPeer;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.maintenance.QueueCounts;
import io.grapevine.storage.maintenance.Retention;
import io.grapevine.storage.parents.ParentStep;
import io.grapevine.storage.parents.SqlJobTrees;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.TestSql;
import io.grapevine.storage.sql.Write;
import io.grapevine.testing.PeerSettings;
import io.grapevine.testing.Runners;
import io.grapevine.testing.Settings;
import io.grapevine.work.PayloadInspector;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.WorkResult;
import io.grapevine.work.runner.HandlerCatalog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

/**
 * Jobs with children, on a real peer that does its own jobs. The type {@code split} returns its
 * payload as a list of children, and the other types return theirs as a result.
 */
abstract class JobTreesContract {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final WorkType SPLIT = new WorkType("split");
  private static final WorkType ECHO = new WorkType("echo");
  private static final WorkType LOGIN = new WorkType("login");
  private static final String LAST = "{'type':'echo','last':true}\n";

  /** A child that never ends, because no worker does its type. */
  private static final String UNSERVED = "{'type':'unserved'}\n";

  private final HandlerCatalog catalog =
      new HandlerCatalog(List.of(new Handler(SPLIT), new Handler(ECHO), new Login()));
  private final List<String> runs = new CopyOnWriteArrayList<>();
  final Set<String> failing = ConcurrentHashMap.newKeySet();

  /** Each login at the site {@code slow} waits for a permit. */
  private final Semaphore slowSite = new Semaphore(0);

  private KeyPair identity = KeyPair.generate(new SecureRandom());
  private CoordinationConfig bounds = PeerSettings.coordination();
  private Function<PeerId, Payee> payees = Payee::machine;
  Database database;
  private SqlJobStore store;
  TestPeer peer;

  abstract String url();

  @BeforeEach
  void start() throws IOException {
    database = Database.open(DatabaseConfig.of(url()));
    store =
        JobStores.open(
            database,
            identity.peerId(),
            JobStores.config(Duration.ofDays(1), 1_000, 1 << 28, PATIENCE),
            InstantSource.system(),
            payees);
    Map<WorkType, Integer> slots = Map.of(SPLIT, 1, ECHO, 8, LOGIN, 8);
    peer =
        TestPeer.of(
            () -> Networks.own(identity),
            setup ->
                setup
                    .store(store)
                    .catalog(catalog)
                    .bounds(bounds)
                    .worker(Settings.worker(slots).config(), Runners.of(catalog, slots)));
  }

  @AfterEach
  void stop() {
    peer.close();
    store.close();
    database.close();
  }

  @Test
  void lastStepGetsTheResultsInOrderAmongItsArguments() {
    tend();
    JobId parent =
        split(
            "{'type':'echo','payload':0,'delay':'PT0.2S'}\n"
                + nested(echoes(2))
                + "{'type':'echo','last':true,'payload':{'a':1},'resultsIn':'all'}");

    assertResult(parent, "{'all':[0,[1,2]],'a':1}");
    assertThat(peer.counts(parent))
        .isEqualTo(new JobTrees.Counts(2, 0, 2, 0, children(parent).getLast().id()));
    assertThat(store.list(StoredJobs.query(new JobQuery.Scope.Jobs())).jobs())
        .extracting(Job::id)
        .containsExactly(parent);
  }

  @Test
  void childGetsTheOptionsOfItsEntry() {
    tend();
    String zone = "[{'attribute':'zone','is':'EQUALS','value':'eu'}]";
    JobId parent =
        split(
            "{'type':'unserved','attemptTimeout':'2m','maxAttempts':4,'delivery':'AT_MOST_ONCE',"
                + "'backoff':{'initial':'5s','max':'6s'},"
                + "'requirements':{'hard':%s,'soft':%s}}\n".formatted(zone, zone));

    await(() -> !children(parent).isEmpty());
    List<Requirement> inZone = softRequirement().soft();
    assertThat(children(parent).getFirst().spec().options())
        .extracting(
            JobOptions::attemptTimeout,
            JobOptions::maxAttempts,
            JobOptions::delivery,
            JobOptions::backoff,
            JobOptions::requirements)
        .containsExactly(
            Duration.ofMinutes(2),
            4,
            Delivery.AT_MOST_ONCE,
            new BackoffPolicy(Duration.ofSeconds(5), Duration.ofSeconds(6)),
            new Requirements(inZone, inZone));
  }

  @Test
  void childWaitsForItsDelayAndEndsAtItsTimeout() {
    tend();
    JobId parent = split("{'type':'echo','delay':'1h'}\n{'type':'unserved','timeout':'100ms'}\n");

    await(() -> children(parent).size() == 2);
    assertThat(ended(children(parent).getLast().id()).status()).isEqualTo(JobStatus.REFUSED);
    assertThat(children(parent).getFirst().status()).isEqualTo(JobStatus.SCHEDULED);
  }

  @Test
  void parentNeverLooksClaimedToTheWritesThatShareItsTransaction() {
    List<JobId> parents = Stream.generate(() -> waiting(split(echoes(1)))).limit(10).toList();
    Set<JobId> claimed = ConcurrentHashMap.newKeySet();
    keepReading(tables().sql("own_jobs"), claimed);

    tend();

    parents.forEach(parent -> assertResult(parent, "[1]"));
    assertThat(claimed).doesNotContainAnyElementsOf(parents);
  }

  /** Runs the query in every transaction of the writer, behind the writes that came meanwhile. */
  private void keepReading(Sql query, Set<JobId> found) {
    Write read =
        batch -> {
          found.addAll(batch.query(query.with("owner", peer.id()), JobTables::id));
          batch.afterRows(_ -> keepReading(query, found));
        };
    var _ = database.writer().submit(read);
  }

  @Test
  void largeFilePassesThroughAChildAndTheLastStep() throws IOException {
    tend();
    String file = "x".repeat(Bytes.MAX_PIECE * 3);
    JobId parent =
        split(
            "{'type':'echo','mediaType':'image/png','size':"
                + file.length()
                + "}\n"
                + file
                + "\n"
                + LAST);

    assertThat(ended(parent).failure()).isNull();
    Content result = store.result(parent).orElseThrow();
    assertThat(text(result)).isEqualTo("[null]");
    assertThat(result.files())
        .extracting(
            FileEntry::place,
            FileEntry::mediaType,
            it -> new String(it.blob().bytes().array(), UTF_8))
        .containsExactly(tuple("/0", "image/png", file));
  }

  @Test
  void restartAfterEveryCommitMakesEachChildAndTheLastStepOnce() throws IOException {
    int count = ParentStep.MAX_CHILDREN_PER_STEP + 1;
    storageOf(store).queues().setPaused(ECHO, true);
    JobId parent = waiting(split(echoes(count) + LAST));
    for (int made : List.of(0, ParentStep.MAX_CHILDREN_PER_STEP, count)) {
      commitOnce(parent);
      restart();
      assertThat(rows("children")).isEqualTo(made);
    }
    storageOf(store).queues().setPaused(ECHO, false);
    await(() -> rows("jobs WHERE outcome IS NOT NULL") == count);
    commitOnce(parent);
    restart();
    turn(parent, policy());
    restart();
    tend();

    assertResult(
        parent, IntStream.rangeClosed(1, count).boxed().toList().toString().replace(" ", ""));
    assertThat(rows("jobs")).isEqualTo(count + 2);
  }

  @Test
  void parentStepOfAFrozenRequesterStoresNothingAfterAConcurrentStep() {
    JobId parent = waiting(split(UNSERVED));
    ChildPolicy frozen = before("entry", () -> turn(parent, policy()));

    assertThatExceptionOfType(ParentStep.VersionConflictException.class)
        .isThrownBy(() -> turn(parent, frozen));
    assertThat(rows("jobs")).isEqualTo(2);
  }

  @Test
  void parentOfARequesterThatIsGoneIsTakenOverByOneOther() throws IOException {
    JobId parent = waiting(split(echoes(2) + LAST));
    identity = KeyPair.generate(new SecureRandom());
    restart();
    commitOnce(parent);

    turn(KeyPair.generate(new SecureRandom()).peerId(), parent, policy());

    assertThat(rows("children")).isZero();
    tend();
    assertResult(parent, "[1,2]");
  }

  @Test
  void oneWrongEntryFailsTheParentForGoodBeforeAnyChildExists() {
    tend();
    List<String> wrong =
        List.of(
            "nonsense",
            "{'callback':'http://a/'}",
            "{'\\u0000\\ud800':1}",
            "{'type':'login','payload':7}",
            "{'maxAttempts':0}",
            "{'maxAttempts':1000000}",
            "{'timeout':'P999999999D'}",
            "{'delay':'PT9000000000000000000S'}",
            "{'resultsIn':'a'}",
            "{'last':true,'payload':{}}",
            "{'type':'echo','last':true,'payload':['cover']}",
            "{'last':true,'payload':{'a':[]},'resultsIn':'a'}",
            "{'type':'login','last':true,'payload':{},'resultsIn':'a'}",
            LAST + LAST);
    for (String entry : wrong) {
      assertRefused(split(echoes(1) + entry), "entry 2 ");
    }

    assertThat(rows("jobs")).isEqualTo(wrong.size());
    assertThat(runs).hasSameSizeAs(wrong);
  }

  @Test
  void limitOnJobsCountsTheWholeTree() {
    tend();
    assertRefused(split(nested(UNSERVED.repeat(JobTrees.MAX_JOBS))), "at most 100000 jobs");
    assertThat(rows("jobs")).isEqualTo(2);
  }

  @Test
  void limitOnBytesCountsTheWholeTree() throws IOException {
    restartWithQuota(1_000, 10_000);
    assertRefused(split(nested(UNSERVED.repeat(300))), "10000 bytes");
    assertThat(rows("jobs")).isEqualTo(2);
  }

  @Test
  void depthIsLimited() {
    tend();
    assertRefused(
        split(
            Stream.iterate(echoes(1), JobTreesContract::nested).skip(20).findFirst().orElseThrow()),
        "16 levels");
    assertThat(rows("jobs")).isEqualTo(17);
  }

  @Test
  void childrenCountTowardsAQuotaThatDoesNotRefuseThem() throws IOException {
    restartWithQuota(3, 1 << 20);
    JobId parent = waiting(split(UNSERVED.repeat(5)));
    await(() -> children(parent).size() == 5);

    await(
        () ->
            !(peer.coordination.submit(request(ECHO, "1", JobOptions.builder()))
                instanceof Submission.Accepted));
  }

  @Test
  void parentHoldsItsKeyButNoSlotAndItsWebhookAndSuccessorWait() {
    tend();
    storageOf(store).queues().setPaused(ECHO, true);
    Concurrency key = new Concurrency("key", 1);
    JobId parent =
        waiting(
            submit(
                request(
                    SPLIT,
                    echoes(1),
                    JobOptions.builder().concurrency(key).callback("http://a.example/"))));
    JobId rival = submit(request(SPLIT, "", JobOptions.builder().concurrency(key)));
    JobId successor = submit(request(SPLIT, "", JobOptions.builder().after(List.of(parent))));

    assertResult(
        submit(request(SPLIT, "", JobOptions.builder().concurrency(new Concurrency("other", 1)))),
        "[]");
    assertThat(List.of(job(rival), job(successor)))
        .extracting(Job::status)
        .containsOnly(JobStatus.SCHEDULED);
    assertThat(store.result(parent)).isEmpty();
    assertThat(rows("callbacks")).isZero();

    storageOf(store).queues().setPaused(ECHO, false);
    assertResult(rival, "[]");
    assertResult(successor, "[]");
    assertThat(rows("callbacks")).isOne();
  }

  @Test
  void parentFailsOnceAllHaveEndedWithTheFirstRealError() {
    tend();
    failing.add("2");
    storageOf(store).queues().setPaused(ECHO, true);
    JobId parent = split(UNSERVED + echoes(2) + LAST);
    await(() -> children(parent).size() == 3);
    peer.coordination.cancel(children(parent).getFirst().id(), "enough");
    await(() -> peer.counts(parent).failed() == 1);
    storageOf(store).queues().setPaused(ECHO, false);

    assertThat(failure(parent).detail()).startsWith("2 is broken").contains("2 of 3 children");
    assertThat(children(parent)).hasSize(3);
    assertResult(children(parent).get(1).id(), "1");
  }

  @ParameterizedTest
  @EnumSource(names = {"CANCELLED", "EXPIRED"})
  void cancellationOrTimeoutReachesAllDescendants(JobStatus end) {
    tend();
    JobId parent = split(nested(UNSERVED.repeat(ParentStep.MAX_CHILDREN_PER_STEP + 1)));
    await(() -> rows("children") == ParentStep.MAX_CHILDREN_PER_STEP + 2);
    if (end == JobStatus.CANCELLED) {
      peer.coordination.cancel(parent, "enough");
    } else {
      database
          .writer()
          .submit(
              batch -> {
                batch.execute(
                    TestSql.of(
                        batch,
                        "UPDATE fan_outs SET version = version + 1, wake_at = 1 WHERE depth = 1"));
                batch.execute(
                    TestSql.of(batch, "UPDATE jobs SET expires_at = 1 WHERE parent IS NULL"));
              })
          .join();
    }

    assertThat(ended(parent).status()).isEqualTo(end);
    assertThat(rows("jobs WHERE parent IS NOT NULL AND outcome = 'CANCELLED'"))
        .isEqualTo(ParentStep.MAX_CHILDREN_PER_STEP + 2);
  }

  @Test
  void childInheritsClientPriorityAndWorkersButNoRequirements() {
    tend();
    JobId parent =
        submit(
            request(
                SPLIT,
                echoes(1),
                JobOptions.builder()
                    .priority(Priority.LOW)
                    .workers(Set.of(peer.id()))
                    .requirements(softRequirement())));
    assertResult(parent, "[1]");

    JobSpec child = children(parent).getFirst().spec();
    assertThat(child.client()).isEqualTo("ada");
    assertThat(child.options().priority()).isEqualTo(Priority.LOW);
    assertThat(child.options().workers()).containsExactly(peer.id());
    assertThat(child.options().requirements()).isEqualTo(Requirements.NONE);
  }

  @Test
  void parentPublishesOneOutcomeWithTheReceiptForItsListAndEachJobEarnsOnce() throws IOException {
    storageOf(store).queues().setReward(SPLIT, 100);
    storageOf(store).queues().setReward(ECHO, 1);
    restart();
    tend();
    JobId parent = split(echoes(2));
    await(() -> peer.outcomes().size() == 3);

    assertThat(peer.outcomes())
        .filteredOn(outcome -> outcome.job().equals(parent))
        .extracting(outcome -> requireNonNull(outcome.receipt()).usage().resultSize())
        .containsExactly((long) echoes(2).length());
    assertThat(earnings()).isEqualTo(Map.of(Payee.machine(peer.id()), 102L));
  }

  @Test
  void parentPaysThePoolOfAWorkerThatIsForgottenWhenItEnds() throws IOException {
    storageOf(store).queues().setReward(SPLIT, 100);
    storageOf(store).queues().setReward(ECHO, 1);
    payees = _ -> Payee.pool("gpus");
    restart();
    JobId parent = waiting(split(echoes(2)));

    payees = Payee::machine;
    restart();
    tend();

    assertResult(parent, "[1,2]");
    assertThat(earnings())
        .isEqualTo(Map.of(Payee.pool("gpus"), 100L, Payee.machine(peer.id()), 2L));
  }

  private Map<Payee, Long> earnings() {
    return storageOf(store).queues().rewards(null).stream()
        .collect(Collectors.toMap(Earnings::payee, Earnings::reward, Long::sum));
  }

  @Test
  void batchGivesItsOptionsToItsItemsAndItsResultsToASuccessor() {
    tend();
    JobId batch =
        batch(
            "1\n2\n",
            JobOptions.builder()
                .maxAttempts(7)
                .delivery(Delivery.AT_MOST_ONCE)
                .requirements(softRequirement()));

    assertResult(
        submit(
            new JobRequest(
                ECHO,
                JobRequest.PENDING_PAYLOAD,
                JobOptions.builder().payloadFrom(batch).build(),
                "ada",
                null)),
        "[1,2]");
    assertThat(children(batch).getFirst().spec().options())
        .extracting(JobOptions::maxAttempts, JobOptions::delivery, JobOptions::requirements)
        .containsExactly(7, Delivery.AT_MOST_ONCE, softRequirement());
  }

  @Test
  void batchRunsFourItemsOfAGroupAtOnceAndLetsOtherGroupsPass() {
    tend();
    JobId batch = submitLogin(ListTypes.ITEMS, "{'site':'slow'}\n".repeat(6) + "{'site':'fast'}\n");
    await(() -> peer.counts(batch).succeeded() == 1 && slowSite.getQueueLength() >= 4);
    assertThat(children(batch)).filteredOn(item -> item.attempts().isEmpty()).hasSize(2);

    slowSite.release();
    await(() -> peer.counts(batch).succeeded() == 2 && slowSite.getQueueLength() >= 4);
    assertThat(children(batch)).filteredOn(item -> item.attempts().isEmpty()).hasSize(1);

    slowSite.release(5);
    assertThat(ended(batch).failure()).isNull();
  }

  @Test
  void batchRunsAnItemWhoseInspectorCannotNameItsGroup() {
    tend();
    assertResult(submitLogin(ListTypes.ITEMS, "{'password':'without a site'}\n"), "[true]");
  }

  @Test
  void retryRunsOnlyWhatHasFailedWithItsNewOptionsAndNoSuccessor() throws Exception {
    tend();
    failing.add("2");
    JobId parent = split(echoes(1) + nested(echoes(2)) + LAST);
    JobId next = submit(request(ECHO, "8", JobOptions.builder().after(List.of(parent))));
    JobId last = submit(request(ECHO, "9", JobOptions.builder().after(List.of(next))));
    assertThat(failure(last).detail()).startsWith("2 is broken");

    JobId retry = mend(parent, JobOptions.builder().maxAttempts(9).build());

    assertResult(retry, "[1,[1,2]]");
    assertThat(store.retriedBy(next)).isEmpty();
    assertThat(runs).containsExactly("2", "[1,[1,2]]");
    assertThat(children(children(retry).get(1).id()).getLast().spec().maxAttempts()).isEqualTo(9);
    assertThat(job(parent).status()).isEqualTo(JobStatus.FAILED);
  }

  @Test
  void retryAfterAFailedLastStepRunsOnlyThatStep() throws Exception {
    tend();
    failing.add("[1,2]");
    JobId parent = split(echoes(2) + LAST);
    assertThat(failure(parent).detail()).contains("The last step failed");

    assertResult(mend(parent, JobOptions.DEFAULTS), "[1,2]");
    assertThat(runs).containsExactly("[1,2]");
  }

  @Test
  void optionsOfARetryHoldAtEveryDepthUntilALaterRetryChangesThem() throws Exception {
    tend();
    failing.add("2");
    String list = nested("{'type':'echo','payload':2,'maxAttempts':1}\n");
    JobId parent = submit(request(SPLIT, list, JobOptions.builder().maxAttempts(9)));
    Duration time = Duration.ofMinutes(2);

    // The parent has this value already, but its descendants do not.
    JobId first = retry(parent, JobOptions.builder().maxAttempts(9).build());
    assertThat(descendants(first)).map(JobOptions::maxAttempts).containsExactly(9, 9);

    JobId second = retry(first, JobOptions.builder().attemptTimeout(time).build());
    assertThat(descendants(second))
        .extracting(JobOptions::maxAttempts, JobOptions::attemptTimeout)
        .containsExactly(tuple(9, time), tuple(9, time));

    JobId third = retry(second, JobOptions.builder().maxAttempts(4).build());
    assertThat(descendants(third))
        .extracting(JobOptions::maxAttempts, JobOptions::attemptTimeout)
        .containsExactly(tuple(4, time), tuple(4, time));
  }

  @Test
  void parentThatIsCancelledBeforeItsListIsCheckedSplitsAgainWithTheOptionsOfItsRetry()
      throws Exception {
    JobId parent = waiting(split(nested("{'type':'echo','maxAttempts':1}\n")));
    peer.coordination.cancelAll(List.of(job(parent).spec()), "enough");
    tend();

    JobId retry = retry(parent, JobOptions.builder().maxAttempts(9).build());

    assertThat(descendants(retry)).map(JobOptions::maxAttempts).containsExactly(9, 9);
    assertThat(job(retry).attempts()).hasSize(1);
  }

  /** Awaits the end of a job, and returns the options of all jobs below it. */
  private List<JobOptions> descendants(JobId parent) {
    ended(parent);
    return children(parent).stream()
        .flatMap(
            child ->
                Stream.concat(Stream.of(child.spec().options()), descendants(child.id()).stream()))
        .toList();
  }

  @Test
  void retryAdoptsALastStepThatHasSucceeded() throws Exception {
    storageOf(store).queues().setPaused(ECHO, true);
    JobId parent = waiting(split("{'type':'login','payload':{}}\n" + LAST));
    await(
        () -> {
          turn(parent, policy());
          return children(parent).size() == 2;
        });
    storageOf(store).queues().setPaused(ECHO, false);
    assertResult(children(parent).getLast().id(), "[true]");
    peer.coordination.cancelAll(List.of(job(parent).spec()), "enough");
    tend();
    runs.clear();

    assertResult(retryCancelled(parent), "[true]");
    assertThat(runs).isEmpty();
  }

  @Test
  void adoptedChildCountsOnceInTheSizeOfItsSeries() throws Exception {
    tend();
    failing.add("2");
    JobId batch =
        batch("'%s'\n2\n".formatted("x".repeat(20_000)).replace('\'', '"'), JobOptions.builder());
    ended(batch);
    long first = sizeOfLargestRoot();

    ended(retry(batch, JobOptions.DEFAULTS));

    // The retry has its own copy of the list, but not of the item's payload and result.
    assertThat(sizeOfLargestRoot() - first).isBetween(20_000L, 30_000L);
  }

  private long sizeOfLargestRoot() {
    return TestSql.reads(database)
        .sql("SELECT max(content_size) FROM jobs WHERE parent IS NULL")
        .query(Long.class)
        .single();
  }

  @Test
  void retryCancelledWhileCreatingItsChildrenKeepsAllSucceededChildren() throws Exception {
    tend();
    int count = ParentStep.MAX_CHILDREN_PER_STEP + 1;
    failing.add("1");
    JobId parent = split(echoes(count));
    ended(parent);
    restart();
    JobId halfway = mend(parent, JobOptions.DEFAULTS);
    await(
        () -> {
          commitOnce(halfway);
          return rows("children") > count;
        });
    await(() -> rows("jobs WHERE outcome = 'SUCCEEDED'") == count);
    peer.coordination.cancelAll(List.of(job(halfway).spec()), "enough");
    tend();
    ended(halfway);
    assertThat(rows("children")).isEqualTo(2 * count - 1);

    assertThat(ended(retryCancelled(halfway)).failure()).isNull();
    assertThat(runs).containsExactly("1");
  }

  @Test
  void retryOfACancelledParentRepeatsItsCancelledChildren() throws Exception {
    tend();
    JobId parent = split(UNSERVED);
    await(() -> children(parent).size() == 1);
    peer.coordination.cancel(parent, "enough");

    JobId retry = retryCancelled(parent);

    await(() -> children(retry).size() == 1);
    assertThat(children(retry).getFirst().spec().options().retryOf())
        .isEqualTo(children(parent).getFirst().id());
  }

  @Test
  void retryThatIsCancelledAtOnceMakesNoChildAndLosesNoSuccess() throws Exception {
    tend();
    failing.add("2");
    JobId parent = split(echoes(3));
    ended(parent);
    restart();
    JobId retry = mend(parent, JobOptions.DEFAULTS);
    peer.coordination.cancelAll(List.of(job(retry).spec()), "enough");
    tend();
    ended(retry);
    assertThat(rows("jobs")).isEqualTo(5);

    assertResult(retryCancelled(retry), "[1,2,3]");
    assertThat(runs).containsExactly("2");
  }

  @Test
  void retryThatCannotMakeItsChildrenSaysWhyAndCanBeCancelled() throws Exception {
    tend();
    failing.add("1");
    JobId parent = split(echoes(2));
    ended(parent);
    restart();
    JobId retry = mend(parent, JobOptions.DEFAULTS);
    ChildPolicy full =
        before(
            "entry",
            () -> {
              throw new UncheckedIOException(new DiskFullException(1, null));
            });
    storageOf(store).startParentWatch(full);
    await(() -> store.trees().obstacle(retry).equals(Optional.of(Cause.DISK_FULL)));

    peer.coordination.cancelAll(List.of(job(retry).spec()), "enough");

    assertThat(ended(retry).status()).isEqualTo(JobStatus.CANCELLED);
    assertThat(store.trees().obstacle(retry)).isEmpty();
  }

  @Test
  void retryOfABatchThatNeverBeganFollowsTheRetryOfItsPredecessor() throws Exception {
    tend();
    failing.add("2");
    JobId first = submit(request(ECHO, "2", JobOptions.builder()));
    JobId batch = batch("7\n", JobOptions.builder().after(List.of(first)));
    ended(batch);

    mend(first, JobOptions.DEFAULTS);

    assertResult(retryCancelled(batch), "[7]");
  }

  @Test
  void seriesIsDeletedWithAllItsChildrenOnlyByItsLatestJob() throws Exception {
    tend();
    failing.add("2");
    JobId batch = batch("1\n2\n", JobOptions.builder());
    JobId retry = mend(batch, JobOptions.DEFAULTS);
    assertResult(retry, "[1,2]");
    assertThat(runs).containsExactly("2");

    assertThat(peer.coordination.delete(List.of(batch, children(retry).getFirst().id()))).isEmpty();
    assertThat(List.of(batch, retry)).allMatch(parent -> children(parent).size() == 2);

    assertThat(peer.coordination.delete(List.of(retry))).containsExactlyInAnyOrder(batch, retry);
    awaitEmptyStore();
  }

  @Test
  void retentionDeletesATreeAsOneByItsWholeSizeAlsoAcrossARestart() throws IOException {
    tend();
    JobId parent = split(nested(echoes(SqlJobTrees.PAGE + 1)));
    assertThat(ended(parent).failure()).isNull();
    restart();

    assertThat(retain(1 << 28)).isEmpty();
    assertThat(retain(100_000)).containsExactly(parent);
    turn(parent, policy());
    restart();
    tend();
    awaitEmptyStore();
  }

  @ParameterizedTest
  @ValueSource(strings = {Content.JSON, ListTypes.ITEMS})
  void retryRunsWithTheSecretsThatClientsSeeMasked(String mediaType) throws Exception {
    tend();
    String login = "{\"site\":\"a\",\"password\":\"hush\"}";
    failing.add(login);
    JobId dead = submitLogin(mediaType, login);
    ended(dead);
    restart();
    tend();

    JobId retry = mend(dead, JobOptions.DEFAULTS);

    assertThat(ended(retry).failure()).isNull();
    assertThat(runs).containsExactly(login);
    for (JobId job : List.of(dead, retry)) {
      assertThat(peer.coordination.payload(job).orElseThrow().bytes().text())
          .isEqualToIgnoringNewLines(login.replace("hush", "***"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "{'type':'echo','payload':2}", "nonsense"})
  void secretsOfChildrenAreNotShownHoweverTheParentEnds(String other) {
    tend();
    failing.add("2");
    JobId parent = split("{'type':'login','payload':{'password':'hush'}}\n" + other);
    assertThat(ended(parent).hasResult()).isEqualTo(other.isEmpty());
    assertThat(store.result(parent).map(result -> result.bytes().text()).orElse(""))
        .doesNotContain("hush");
    assertThat(children(parent))
        .map(child -> peer.coordination.payload(child.id()).orElseThrow().bytes().text())
        .noneMatch(payload -> payload.contains("hush"));
  }

  /** Until this is called, a parent takes a turn only when the test says so. */
  void tend() {
    storageOf(store).startParentWatch(policy());
  }

  private ChildPolicy policy() {
    return peer.coordination.childPolicy();
  }

  /** The usual policy, with an action before each call of one method. */
  private ChildPolicy before(String name, Runnable action) {
    return (ChildPolicy)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {ChildPolicy.class},
            (_, method, arguments) -> {
              if (method.getName().equals(name)) {
                action.run();
              }
              return method.invoke(policy(), arguments);
            });
  }

  private void commitOnce(JobId parent) {
    try {
      turn(
          parent,
          before(
              "stored",
              () -> {
                throw new CancellationException();
              }));
    } catch (CancellationException _) {
      // The requester has crashed right after a commit.
    }
  }

  private void turn(JobId parent, ChildPolicy policy) {
    turn(peer.id(), parent, policy);
  }

  private void turn(PeerId requester, JobId parent, ChildPolicy policy) {
    try {
      ParentStep.takeStep(
          storageOf(store).parentContext(requester, policy, InstantSource.system()), parent, false);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private void restart() throws IOException {
    stop();
    start();
  }

  private void restartWithQuota(int jobs, long bytes) throws IOException {
    StoreLimits limits =
        new StoreLimits(
            new StoredQueue.Size(1_000_000, 1L << 30), new StoredQueue.Size(jobs, bytes), 10_000);
    bounds =
        new CoordinationConfig(
            bounds.maxAttempts(),
            bounds.policy(),
            bounds.dialTimeout(),
            bounds.lease(),
            bounds.queue(),
            limits,
            bounds.mailboxCapacity(),
            Duration.ZERO);
    restart();
    tend();
  }

  private List<JobId> retain(long bytes) {
    List<JobId> gone = new ArrayList<>();
    new Retention(
            database,
            tables(),
            (QueueCounts) store.queue(),
            JobStores.config(Duration.ofDays(1), 1, bytes, PATIENCE),
            InstantSource.system(),
            gone::add)
        .apply();
    return gone;
  }

  /** Retries a job once it has failed, and lets all further runs succeed. */
  JobId mend(JobId dead, JobOptions changes) throws Retries.NotRetriedException {
    assertThat(ended(dead).status()).isEqualTo(JobStatus.FAILED);
    failing.clear();
    runs.clear();
    return retry(dead, changes);
  }

  private JobId retry(JobId dead, JobOptions changes) throws Retries.NotRetriedException {
    ended(dead);
    return accepted(new Retries(store, peer.coordination).retry(job(dead), changes));
  }

  private JobId retryCancelled(JobId cancelled) throws Retries.NotRetriedException {
    assertThat(ended(cancelled).status()).isEqualTo(JobStatus.CANCELLED);
    return retry(cancelled, JobOptions.DEFAULTS);
  }

  static String echoes(int count) {
    return IntStream.rangeClosed(1, count)
        .mapToObj("{'type':'echo','payload':%s}\n"::formatted)
        .collect(Collectors.joining());
  }

  private static String nested(String list) {
    return "{'size':" + list.length() + "}\n" + list + "\n";
  }

  private static Requirements softRequirement() {
    return new Requirements(List.of(), List.of(new Requirement("zone", Comparison.EQUALS, "eu")));
  }

  JobId split(String list) {
    return submit(request(SPLIT, list, JobOptions.builder()));
  }

  JobId batch(String items, JobOptionsBuilder options) {
    return submit(
        new JobRequest(
            ECHO,
            Content.of(ListTypes.ITEMS, items.getBytes(UTF_8)),
            options.build(),
            "ada",
            null));
  }

  private JobId submitLogin(String mediaType, String text) {
    Content payload = Content.of(mediaType, text.replace('\'', '"').getBytes(UTF_8));
    return submit(new JobRequest(LOGIN, payload, JobOptions.DEFAULTS, "ada", null));
  }

  private static JobRequest request(WorkType type, String text, JobOptionsBuilder options) {
    Content payload = Content.of("text/plain", text.replace('\'', '"').getBytes(UTF_8));
    return new JobRequest(type, payload, options.build(), "ada", null);
  }

  private JobId submit(JobRequest request) {
    return accepted(peer.coordination.submit(request));
  }

  private static JobId accepted(Submission answer) {
    assertThat(answer).isInstanceOf(Submission.Accepted.class);
    return ((Submission.Accepted) answer).job().id();
  }

  private Job job(JobId id) {
    return store.find(id).orElseThrow();
  }

  private List<Job> children(JobId parent) {
    return store.list(StoredJobs.query(new JobQuery.Scope.ChildrenOf(parent))).jobs().reversed();
  }

  private JobId waiting(JobId parent) {
    await(() -> job(parent).isParent());
    return parent;
  }

  Outcome ended(JobId id) {
    await(() -> job(id).status().isFinal());
    return requireNonNull(job(id).outcome());
  }

  private Failure failure(JobId id) {
    return requireNonNull(ended(id).failure());
  }

  void assertResult(JobId id, String json) {
    assertThat(ended(id).failure()).isNull();
    assertThat(store.result(id).orElseThrow().bytes().text()).isEqualTo(json.replace('\'', '"'));
  }

  private void assertRefused(JobId parent, String reason) {
    assertThat(failure(parent).detail()).contains("The list of children was refused", reason);
    assertThat(failure(parent).retryable()).isFalse();
  }

  private void awaitEmptyStore() {
    await(
        () ->
            Stream.of("jobs", "submissions", "children", "fan_outs")
                .allMatch(table -> rows(table) == 0));
  }

  int rows(String source) {
    return TestSql.reads(database)
        .sql("SELECT count(*) FROM " + source)
        .query((row, _) -> row.getInt(1))
        .single();
  }

  private JobTables tables() {
    return new JobTables(peer.id(), database, InstantSource.system());
  }

  static void await(Callable<Boolean> condition) {
    Awaitility.await().atMost(PATIENCE).pollInterval(Duration.ofMillis(10)).until(condition);
  }

  private static String text(Content content) throws IOException {
    return new String(content.bytes().stream().readAllBytes(), UTF_8);
  }

  /** Records a run, and fails it if the test has asked for that. */
  private void recordRun(String payload) {
    runs.add(payload);
    if (failing.contains(payload)) {
      throw WorkFailedException.permanent(payload + " is broken");
    }
  }

  private class Handler implements WorkHandler {
    private final WorkType type;

    Handler(WorkType type) {
      this.type = type;
    }

    @Override
    public WorkType type() {
      return type;
    }

    @Override
    public String description() {
      return "Returns its payload.";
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
      try {
        recordRun(text(job.payload()));
        if (job.payload().isComposite()) {
          return new WorkResult(job.payload());
        }
        job.payload().bytes().stream()
            .transferTo(
                job.output(type.equals(SPLIT) ? ListTypes.CHILDREN : job.payload().mediaType()));
        return WorkResult.WRITTEN;
      } catch (IOException failure) {
        throw new UncheckedIOException(failure);
      }
    }
  }

  private final class Login extends Handler implements PayloadInspector {
    Login() {
      super(LOGIN);
    }

    @Override
    public String payloadSchema() {
      return "{\"type\":\"object\"}";
    }

    @Override
    public Set<String> secrets() {
      return Set.of("password");
    }

    @Override
    public String group(Content item) {
      return JsonMapper.shared().readTree(item.bytes().text()).required("site").asString();
    }

    @Override
    public WorkResult run(WorkContext job) throws InterruptedException {
      String payload = job.payload().bytes().text();
      recordRun(payload);
      if (payload.contains("slow")) {
        slowSite.acquire();
      }
      return WorkResult.json(true);
    }
  }
}
