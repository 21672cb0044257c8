package io.grapevine.network;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Receipt;
import io.grapevine.network.wire.ReceiptCodec;
import io.grapevine.testing.Settings;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Short jobs between real peers on loopback. */
@Tag("slow")
class ShortJobsTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final int LARGE = WorkStream.MAX_CONTENT + 1;

  private final Queue<String> runs = new ConcurrentLinkedQueue<>();
  private final CountDownLatch gate = new CountDownLatch(1);
  private final TestPeer requester = TestPeer.requester(Networks.OWN);
  private final TestPeer worker =
      TestPeer.of(
          Networks.OWN,
          setup ->
              setup.worker(
                  Settings.worker(Map.of(ScriptedRunner.ECHO, 1)).config(),
                  new ScriptedRunner(this::run)));

  ShortJobsTest() throws IOException {}

  private Content run(Content payload) throws InterruptedException {
    String text = new String(payload.bytes().array(), UTF_8);
    runs.add(text);
    if (text.equals("long")) {
      gate.await();
    }
    return text.equals("large") ? Content.of("text/plain", new byte[LARGE]) : payload;
  }

  @BeforeEach
  void showThatTheJobsAreShort() throws Exception {
    requester.connect(worker);
    for (int i = 0; i < 20; i++) {
      requester.echo("first");
    }
    runs.clear();
  }

  @AfterEach
  void stop() {
    gate.countDown();
    worker.close();
    requester.close();
  }

  @Test
  void eachJobOfABurstRunsOnceAndOtherPeersCanCheckItsReceipt() throws Exception {
    List<String> texts = IntStream.range(0, 300).mapToObj(Integer::toString).toList();
    List<JobId> jobs = texts.stream().map(this::submit).toList();
    for (JobId job : jobs) {
      assertThat(requester.finished(job).status()).isEqualTo(JobStatus.SUCCEEDED);
    }
    assertThat(runs).containsExactlyInAnyOrderElementsOf(texts);
    assertThat(jobs).anyMatch(this::wasHeld);

    JobId last = jobs.getLast();
    await().atMost(PATIENCE).until(() -> heard(last).isPresent());
    Receipt receipt = requireNonNull(heard(last).orElseThrow().receipt());
    assertThat(ReceiptCodec.open(receipt.envelope().array())).containsEntry(last, receipt);
    assertThat(worker.complaints).isEmpty();
    assertThat(requester.complaints).isEmpty();
  }

  @Test
  void resultThatIsTooLargeForTheSharedStreamIsFetchedWithoutASecondRun() throws Exception {
    Job job = requester.echo("large");
    assertThat(job.status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(job.attempts()).hasSize(1);
    assertThat(runs).containsExactly("large");
    assertThat(requester.echo("small").status()).isEqualTo(JobStatus.SUCCEEDED);
  }

  @Test
  void largeResultOfTheOwnWorkerIsFetchedWithoutASecondRun() throws Exception {
    Job job = worker.echo("large");
    assertThat(job.attempts()).extracting(Job.Attempt::end).containsExactly(AttemptEnd.SUCCEEDED);
    assertThat(worker.coordination.store().result(job.id()).orElseThrow().size()).isEqualTo(LARGE);
    assertThat(runs).containsExactly("large");
  }

  @Test
  void jobThatIsHeldBehindALongOneComesBackAndRunsOnce() throws Exception {
    submit("long");
    await().atMost(PATIENCE).until(() -> runs.contains("long"));
    JobId job = submit("short");
    await().atMost(PATIENCE).until(() -> ends(job).contains(AttemptEnd.NOT_BEGUN));
    gate.countDown();
    assertThat(requester.finished(job).status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(runs).containsExactly("long", "short");
  }

  private JobId submit(String text) {
    return requester.submit(ScriptedRunner.ECHO, text, null);
  }

  private Optional<Outcome> heard(JobId job) {
    return worker.coordination.ledger().find(requester.id(), job).map(entry -> entry.outcome());
  }

  private boolean wasHeld(JobId job) {
    return requester.coordination.store().history(job).stream()
        .anyMatch(event -> event instanceof JobEvent.Awarded award && award.held());
  }

  private List<AttemptEnd> ends(JobId job) {
    return requester.coordination.store().history(job).stream()
        .filter(JobEvent.AttemptEnded.class::isInstance)
        .map(event -> ((JobEvent.AttemptEnded) event).end())
        .toList();
  }
}
