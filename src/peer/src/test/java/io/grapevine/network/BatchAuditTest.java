package io.grapevine.network;

import static io.grapevine.storage.backend.JobStores.storageOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.queue.Queues.Earnings;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Delivery;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Priority;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.backend.JobStores;
import io.grapevine.storage.backend.StoredJobs;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.testing.JobSamples;
import io.grapevine.work.echo.EchoHandler;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** What workers really ran of a batch, each run written down where it happened. */
@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
class BatchAuditTest {
  private static final int SLOTS = 2;

  private final List<TestPeer> workers = new ArrayList<>();
  private final List<Collection<Run>> runs = new ArrayList<>();

  /** Holds up the first worker after some items, so that it is lost amid the batch. */
  private final CountDownLatch isLost = new CountDownLatch(1);

  private volatile boolean isAboutToBeLost;
  private TestPeer requester;
  private BatchClient client;

  /** One begin of an item at one worker. */
  private record Run(AttemptId attempt, int item) {}

  @BeforeEach
  void start() throws IOException {
    for (int i = 0; i < 3; i++) {
      Collection<Run> own = new CopyOnWriteArrayList<>();
      runs.add(own);
      workers.add(BatchClient.worker(audited(own, i == 0), SLOTS));
    }
    use(TestPeer.withStore(setup -> setup));
  }

  private void use(TestPeer newRequester) throws IOException {
    requester = newRequester;
    client = new BatchClient(requester);
    for (TestPeer worker : workers) {
      requester.connect(worker);
    }
    await()
        .atMost(BatchClient.PATIENCE)
        .until(() -> requester.coordination.network().connections().size() >= 3);
  }

  @AfterEach
  void stop() {
    isLost.countDown();
    workers.forEach(TestPeer::close);
    requester.close();
  }

  private List<Run> all() {
    return runs.stream().flatMap(Collection::stream).toList();
  }

  private Map<Integer, Long> runsByItem() {
    return all().stream().collect(Collectors.groupingBy(Run::item, Collectors.counting()));
  }

  private JobId loseAWorkerAmid(Delivery delivery) throws IOException {
    isAboutToBeLost = true;
    // Items that may not start again would wait a minute for the lost worker.
    JobOptions options =
        delivery == Delivery.AT_MOST_ONCE
            ? JobOptions.builder().attemptTimeout(Duration.ofSeconds(5)).build()
            : JobOptions.DEFAULTS;
    JobId batch =
        client.submit(
            400,
            delivery,
            Duration.ofMinutes(1),
            options,
            n -> "{\"n\":" + n + ",\"delay\":\"PT0.02S\"}");
    await().atMost(BatchClient.PATIENCE).until(() -> runs.getFirst().size() >= 5);
    workers.getFirst().kill();
    isLost.countDown();
    return batch;
  }

  @Test
  void itemsOfALostWorkerRunAgainWithNewAttempts() throws Exception {
    JobId batch = loseAWorkerAmid(Delivery.AT_LEAST_ONCE);
    assertThat(client.finished(batch).status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(client.results(batch)).hasSize(400);
    assertThat(all()).extracting(Run::attempt).doesNotHaveDuplicates();
    assertThat(runsByItem()).hasSize(400);
    assertThat(runsByItem().values()).as("some ran twice, none more often").contains(2L);
    assertThat(runsByItem().values()).allMatch(count -> count <= 2);
  }

  @Test
  void eachItemEarnsOneRewardAlthoughSomeRunTwice() throws Exception {
    requester.close();
    KeyPair identity = KeyPair.generate(new SecureRandom());
    try (Database database = Database.open(DatabaseConfig.of("memory"));
        SqlJobStore store =
            JobStores.open(
                database, identity.peerId(), StoredJobs.CONFIG, InstantSource.system())) {
      storageOf(store).queues().setReward(JobSamples.ECHO, 3);
      try (TestPeer stored = TestPeer.requester(identity, store)) {
        stored.startParentWatch(store);
        use(stored);

        JobId batch = loseAWorkerAmid(Delivery.AT_LEAST_ONCE);

        assertThat(client.finished(batch).status()).isEqualTo(JobStatus.SUCCEEDED);
        assertThat(all()).hasSizeGreaterThan(400);
        assertThat(
                storageOf(store).queues().rewards(null).stream().mapToLong(Earnings::reward).sum())
            .isEqualTo(3L * 400);
      }
    }
  }

  @Test
  void atMostOnceItemsRunOnce() throws Exception {
    JobId batch = loseAWorkerAmid(Delivery.AT_MOST_ONCE);
    Job job = client.finished(batch);
    assertThat(job.status()).isEqualTo(JobStatus.FAILED);
    Map<Integer, String> lines = client.results(batch);
    assertThat(lines).hasSize(400);
    assertThat(all()).extracting(Run::item).doesNotHaveDuplicates();
    Set<Integer> succeeded = new HashSet<>();
    lines.forEach(
        (item, line) -> {
          if (!line.startsWith("Failure")) {
            succeeded.add(item);
          }
        });
    assertThat(succeeded).hasSizeGreaterThan(200);
    assertThat(runsByItem().keySet()).as("what has a result ran").containsAll(succeeded);
  }

  @Test
  void itemIsTriedUpToTheLimitOfTheClient() throws Exception {
    JobId batch = client.submit(30, Delivery.AT_LEAST_ONCE, n -> "{\"n\":" + n + failing(n) + "}");
    assertThat(client.finished(batch).status()).isEqualTo(JobStatus.FAILED);
    assertThat(client.results(batch).get(7)).startsWith("Failure");
    assertThat(client.progress(batch).succeeded()).isEqualTo(29);
    assertThat(runsByItem().get(7)).isEqualTo(3);
    assertThat(runsByItem().get(8)).isEqualTo(1);
    assertThat(all()).extracting(Run::attempt).doesNotHaveDuplicates();
  }

  private static String failing(int number) {
    return number == 7 ? ",\"failure\":\"retryable\"" : "";
  }

  @Test
  void cancelledBatchStopsAllWorkers() throws Exception {
    JobId batch =
        client.submit(400, Delivery.AT_LEAST_ONCE, n -> "{\"n\":" + n + ",\"delay\":\"PT0.05S\"}");
    await().atMost(BatchClient.PATIENCE).until(() -> runs.stream().noneMatch(Collection::isEmpty));
    requester.coordination.cancel(batch, "enough");
    assertThat(client.finished(batch).status()).isEqualTo(JobStatus.CANCELLED);
    await()
        .atMost(BatchClient.PATIENCE)
        .until(
            () ->
                workers.stream().allMatch(worker -> worker.coordination.snapshot().running() == 0));
    int then = all().size();
    assertThat(then).isLessThan(400);
    assertThat(client.results(batch)).hasSize(400);
    assertThat(all()).as("nothing is begun any more").hasSize(then);
  }

  @Test
  void expiredBatchHasAResultForEachItem() throws Exception {
    JobId batch =
        client.submit(
            400,
            Delivery.AT_LEAST_ONCE,
            Duration.ofSeconds(2),
            JobOptions.DEFAULTS,
            n -> "{\"n\":" + n + ",\"delay\":\"PT0.05S\"}");
    Job job = client.finished(batch);
    assertThat(job.status()).isEqualTo(JobStatus.EXPIRED);
    Map<Integer, String> lines = client.results(batch);
    assertThat(lines).hasSize(400);
    assertThat(lines.values())
        .anyMatch(line -> line.contains("timed out before its children finished"));
    assertThat(Duration.between(job.submittedAt(), job.finishedAt()))
        .isLessThan(Duration.ofSeconds(6));
  }

  @Test
  void batchUsesOnlyWorkersThatTheClientAccepts() throws Exception {
    PeerId only = workers.get(1).id();
    JobId batch =
        client.submit(
            100,
            Delivery.AT_LEAST_ONCE,
            Duration.ofMinutes(1),
            JobOptions.builder().priority(Priority.HIGH).workers(Set.of(only)).build(),
            n -> "{\"n\":" + n + "}");
    assertThat(client.finished(batch).status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(runs.get(1)).hasSize(100);
    assertThat(runs.get(0)).isEmpty();
    assertThat(runs.get(2)).isEmpty();
  }

  /** Echoes, and writes down what it begins. */
  private ScriptedEcho audited(Collection<Run> own, boolean isFirst) {
    EchoHandler echo = new EchoHandler(SLOTS);
    return new ScriptedEcho(
        echo,
        job -> {
          own.add(new Run(job.attempt(), job.payloadTree().path("n").asInt()));
          if (isFirst && isAboutToBeLost && own.size() >= 5) {
            isLost.await();
          }
          return echo.run(job);
        });
  }
}
