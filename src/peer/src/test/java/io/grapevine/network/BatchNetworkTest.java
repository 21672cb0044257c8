package io.grapevine.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.store.JobQuery;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.job.Delivery;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.echo.EchoHandler;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Batches among real peers on loopback. */
@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
class BatchNetworkTest {
  private static final int SLOTS = 4;

  private final List<TestPeer> workers = new ArrayList<>();
  private TestPeer requester;
  private BatchClient client;

  @BeforeEach
  void start() throws IOException {
    requester = TestPeer.withStore(setup -> setup);
    client = new BatchClient(requester);
    for (int i = 0; i < 3; i++) {
      TestPeer worker = BatchClient.worker(new EchoHandler(SLOTS), SLOTS);
      workers.add(worker);
      requester.connect(worker);
    }
    awaitWorkers(requester, 3);
  }

  /** A short batch could be over before a connected worker has subscribed to the offers. */
  private static void awaitWorkers(TestPeer peer, int count) {
    String topic = Topics.offers(ScriptedRunner.ECHO);
    Awaitility.await()
        .atMost(BatchClient.PATIENCE)
        .until(() -> peer.network.gossip().subscribers(topic).size() == count);
  }

  @AfterEach
  void stop() {
    workers.forEach(TestPeer::close);
    requester.close();
  }

  @Test
  void severalWorkersShareThousandsOfItems() throws Exception {
    JobId batch = client.submit(2_000, Delivery.AT_LEAST_ONCE, n -> "{\"n\":" + n + "}");
    Map<Integer, String> lines = client.results(batch);
    assertThat(lines).hasSize(2_000);
    lines.forEach((n, line) -> assertThat(line).isEqualTo("{\"n\":%d}", n));
    Job job = client.finished(batch);
    assertThat(job.status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(client.progress(batch).succeeded()).isEqualTo(2_000);
    assertThat(workersOf(requester, batch)).hasSize(3);
    assertThat(requester.coordination.store().list(all()).jobs())
        .map(Job::id)
        .containsExactly(batch);
    assertThat(client.results(batch)).isEqualTo(lines);
    List<Integer> order = List.copyOf(lines.keySet());
    assertThat(client.results(batch, order.get(999)).keySet())
        .as("the lines after the first 1 000")
        .containsExactlyElementsOf(order.subList(1_000, 2_000));
  }

  @Test
  void lostWorkerCostsNoItem() throws Exception {
    JobId batch =
        client.submit(600, Delivery.AT_LEAST_ONCE, n -> "{\"n\":" + n + ",\"delay\":\"PT0.02S\"}");
    Awaitility.await()
        .atMost(BatchClient.PATIENCE)
        .until(() -> client.progress(batch).succeeded() > 0);
    workers.getFirst().kill();
    assertThat(client.results(batch)).hasSize(600);
    assertThat(client.finished(batch).status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(client.progress(batch).succeeded()).isEqualTo(600);
  }

  @Test
  void itemThatFailedIsTriedAtAnotherWorker() throws Exception {
    EchoHandler echo = new EchoHandler(SLOTS);
    ScriptedEcho failing =
        new ScriptedEcho(
            echo,
            _ -> {
              throw WorkFailedException.unreachable("this worker reaches nothing");
            });
    try (TestPeer broken = BatchClient.worker(failing, SLOTS);
        TestPeer sound = BatchClient.worker(echo, SLOTS);
        TestPeer own = TestPeer.withStore(setup -> setup)) {
      own.connect(broken);
      own.connect(sound);
      awaitWorkers(own, 2);
      BatchClient twoWorkers = new BatchClient(own);
      JobId batch = twoWorkers.submit(400, Delivery.AT_LEAST_ONCE, String::valueOf);
      assertThat(twoWorkers.finished(batch).status()).isEqualTo(JobStatus.SUCCEEDED);
      assertThat(workersOf(own, batch)).hasSize(2);
    }
  }

  @Test
  void finalFailureOfAnItemFailsTheBatchAndNoOtherItem() throws Exception {
    JobId batch =
        client.submit(
            100,
            Delivery.AT_LEAST_ONCE,
            n ->
                switch (n % 10) {
                  case 0 -> "{\"failure\":\"permanent\"}";
                  case 1 -> "{\"failure\":\"retryable\"}";
                  case 2 -> "{\"failure\":\"retryable\",\"failureRate\":0.3}";
                  default -> String.valueOf(n);
                });
    Map<Integer, String> lines = client.results(batch);
    assertThat(lines).hasSize(100);
    assertThat(lines.get(10)).contains("retryable=false");
    assertThat(lines.get(11)).contains("retryable=true");
    assertThat(lines.get(13)).isEqualTo("13");
    Job job = client.finished(batch);
    assertThat(job.status()).isEqualTo(JobStatus.FAILED);
    assertThat(client.progress(batch).failed()).isGreaterThanOrEqualTo(20);
    assertThat(client.progress(batch).succeeded()).isGreaterThanOrEqualTo(70);
  }

  @Test
  void batchCanBeCancelled() throws Exception {
    JobId batch = client.submit(500, Delivery.AT_LEAST_ONCE, n -> "{\"delay\":\"PT0.1S\"}");
    Awaitility.await()
        .atMost(BatchClient.PATIENCE)
        .until(() -> client.progress(batch).running() > 0);
    requester.coordination.cancel(batch, "enough");
    assertThat(client.finished(batch).status()).isEqualTo(JobStatus.CANCELLED);
    Map<Integer, String> lines = client.results(batch);
    assertThat(lines).hasSize(500);
    assertThat(lines.values()).anyMatch(line -> line.contains("CANCELLED"));
    Awaitility.await()
        .atMost(BatchClient.PATIENCE)
        .until(() -> requester.coordination.snapshot().activeJobs() == 0);
  }

  private static JobQuery all() {
    return JobQuery.builder(10).build();
  }

  private static Set<PeerId> workersOf(TestPeer peer, JobId batch) {
    return peer
        .coordination
        .store()
        .findAll(peer.ended(batch, 0).stream().map(JobTrees.Ended::job).toList())
        .stream()
        .flatMap(item -> item.attempts().stream())
        .map(attempt -> attempt.worker())
        .collect(Collectors.toSet());
  }
}
