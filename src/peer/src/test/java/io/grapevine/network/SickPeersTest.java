package io.grapevine.network;

import static io.grapevine.testing.JobSamples.ECHO;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.store.InMemoryJobStore;
import io.grapevine.files.DiskSpace;
import io.grapevine.files.FileFolder;
import io.grapevine.job.Contact;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobStatus;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.Runners;
import io.grapevine.testing.Settings;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkResult;
import io.grapevine.work.echo.EchoHandler;
import io.grapevine.work.runner.HandlerCatalog;
import io.grapevine.work.runner.RunnerConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real peers on loopback whose disks are full for a while. */
@Tag("slow")
class SickPeersTest {
  private static final DiskSpace FULL = new DiskSpace(0, 1 << 30);
  private static final String REASON = "the disk of this worker is full";

  private final InMemoryJobStore store = new InMemoryJobStore();
  private final List<Integer> runs = new CopyOnWriteArrayList<>();
  private final TestPeer requester;
  private final TestPeer worker;
  private volatile DiskSpace workerDisk = DiskSpace.UNKNOWN;
  private volatile boolean defersOnce;

  SickPeersTest(@TempDir Path folder) throws IOException {
    var catalog = new HandlerCatalog(List.of(new ScriptedEcho(new EchoHandler(1), this::work)));
    var types = Map.of(ECHO, 1);
    var runner =
        Runners.of(
            catalog,
            types,
            RunnerConfig.of(
                new FileFolder(folder, false, () -> workerDisk), JobSamples.peer(0), 2));
    worker =
        TestPeer.of(Networks.OWN, setup -> setup.worker(Settings.worker(types).config(), runner));
    requester = TestPeer.of(Networks.OWN, setup -> setup.store(store));
    requester.connect(worker);
  }

  @AfterEach
  void stop() {
    worker.close();
    requester.close();
  }

  @Test
  void workerWithAFullDiskSaysSoAndRecovers() throws InterruptedException {
    workerDisk = FULL;
    await()
        .atMost(Duration.ofSeconds(30))
        .untilAsserted(
            () ->
                assertThat(requester.coordination.workers())
                    .extracting(peer -> peer.announcement().obstacles())
                    .contains(Map.of(ECHO, REASON)));
    JobId id = submit();
    await()
        .untilAsserted(
            () -> assertThat(requester.coordination.waitReason(id).toString()).contains(REASON));
    assertThat(runs).isEmpty();

    workerDisk = DiskSpace.UNKNOWN;

    assertThat(requester.finished(id).status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(runs).containsExactly(1);
  }

  @Test
  void handlerSeesTheSameNumberAfterADeferredRun() throws InterruptedException {
    defersOnce = true;

    assertThat(requester.finished(submit()).status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(runs).containsExactly(1, 1);
  }

  @Test
  void resultWaitsAtItsWorkerUntilTheRequesterHasDiskSpace() throws InterruptedException {
    workerDisk = FULL;
    await().until(() -> !worker.coordination.obstacles().isEmpty());
    JobId id = submit();
    store.room = FULL;
    workerDisk = DiskSpace.UNKNOWN;
    await()
        .atMost(Duration.ofSeconds(30))
        .untilAsserted(
            () ->
                assertThat(
                        store
                            .find(id)
                            .flatMap(Job::openAttempt)
                            .map(Job.Attempt::lapse)
                            .map(JobEvent.ContactChanged::contact))
                    .contains(Contact.RESULT_WAITING));

    store.room = DiskSpace.UNKNOWN;

    assertThat(requester.finished(id).status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(runs).containsExactly(1);
  }

  private WorkResult work(WorkContext job) {
    runs.add(job.attempt().number());
    if (defersOnce && runs.size() == 1) {
      throw WorkFailedException.deferred("not yet");
    }
    return new WorkResult(JobSamples.content("x".repeat(10_000)));
  }

  private JobId submit() {
    JobOptions options =
        JobSamples.OPTIONS.toBuilder()
            .delivery(Delivery.AT_MOST_ONCE)
            .attemptTimeout(Duration.ofSeconds(4))
            .build();
    var request =
        new JobRequest(ECHO, Content.of(Content.JSON, "{}".getBytes(UTF_8)), options, "", null);
    return ((Submission.Accepted) requester.coordination.submit(request)).job().id();
  }
}
