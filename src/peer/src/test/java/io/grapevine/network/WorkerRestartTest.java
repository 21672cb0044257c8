package io.grapevine.network;

import static io.grapevine.testing.JobSamples.blob;
import static io.grapevine.testing.JobSamples.file;
import static io.grapevine.testing.JobSamples.files;
import static io.grapevine.testing.JobSamples.readFiles;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.store.ResultStore;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.data.Blob;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.backend.JobStores;
import io.grapevine.storage.results.SqlResultStore;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.Settings;
import io.grapevine.worker.WorkerConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** A worker that finished while its requester was dead, and is restarted before that is back. */
@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
class WorkerRestartTest {
  private static final Duration LIMIT = Duration.ofSeconds(10);
  private static final JobStoreConfig KEPT =
      JobStores.config(Duration.ofDays(1), 1_000, 1 << 20, Duration.ofSeconds(15));

  private final KeyPair requesterKey = KeyPair.generate(new SecureRandom());
  private final KeyPair workerKey = KeyPair.generate(new SecureRandom());
  private final List<AutoCloseable> open = new ArrayList<>();
  private final AtomicInteger starts = new AtomicInteger();
  private final CountDownLatch gate = new CountDownLatch(1);
  @TempDir private Path directory;

  @AfterEach
  void stop() throws Exception {
    gate.countDown();
    for (AutoCloseable one : open.reversed()) {
      one.close();
    }
  }

  @Test
  void smallResultIsDeliveredAfterARestart() throws Exception {
    deliversWhatItFinishedBeforeItsRestart(JobSamples.content("hello"));
  }

  @Test
  void largeResultIsDeliveredAfterARestart() throws Exception {
    deliversWhatItFinishedBeforeItsRestart(JobSamples.content("x".repeat(100_000)));
  }

  @Test
  void resultWithFilesBeyondTheDiskLimitIsDeliveredAfterARestart() throws Exception {
    deliversWhatItFinishedBeforeItsRestart(files(blob(2 << 20), blob(10), Blob.EMPTY));
  }

  private void deliversWhatItFinishedBeforeItsRestart(Content result) throws Exception {
    Database disk = database("worker.db");
    ResultStore before = new SqlResultStore(disk, workerKey.peerId());
    TestPeer worker = worker(disk, result);
    JobId id = dieWithARun(worker);
    gate.countDown();
    await().atMost(LIMIT).until(() -> before.recall().join().size() == 1);
    worker.close();
    disk.close();
    Database reopened = database("worker.db");
    ResultStore after = new SqlResultStore(reopened, workerKey.peerId());
    TestPeer reborn = worker(reopened, result);
    TestPeer requester = requester(database("jobs.db"));
    reborn.connect(requester);
    Job job = requester.finished(id);
    assertThat(job.status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(job.attempts()).hasSize(1);
    assertThat(starts).hasValue(1);
    Content delivered = requester.coordination.store().result(id).orElseThrow();
    assertThat(delivered).isEqualTo(result);
    assertThat(readFiles(delivered)).isEqualTo(readFiles(result));
    await().atMost(LIMIT).until(() -> after.recall().join().isEmpty());
  }

  private JobId dieWithARun(TestPeer worker) throws Exception {
    Database database = database("jobs.db");
    TestPeer requester = requester(database);
    worker.connect(requester);
    JobId id = requester.submit(ScriptedRunner.ECHO, "payload", null);
    await().atMost(LIMIT).until(() -> starts.get() == 1);
    await()
        .atMost(LIMIT)
        .until(
            () ->
                requester.coordination.store().find(id).orElseThrow().status()
                    == JobStatus.RUNNING);
    // Nothing can be written any more from here on, and nothing can be sent.
    database.close();
    requester.kill();
    return id;
  }

  private TestPeer worker(Database disk, Content result) throws IOException {
    ResultStore results = new SqlResultStore(disk, workerKey.peerId());
    ScriptedRunner runner = new ScriptedRunner(_ -> work(result));
    WorkerConfig config = Settings.worker(runner.concurrency()).maxResultsDisk(1 << 20).config();

    TestPeer worker =
        TestPeer.of(
            workerKey, disk.folder(), setup -> setup.worker(config, runner).results(results));
    open.add(worker);
    return worker;
  }

  private TestPeer requester(Database database) throws IOException {
    TestPeer requester =
        TestPeer.requester(
            requesterKey,
            JobStores.open(database, requesterKey.peerId(), KEPT, InstantSource.system()));
    open.add(requester);
    return requester;
  }

  private Database database(String file) {
    Database database = Database.open(DatabaseConfig.of("jdbc:sqlite:" + directory.resolve(file)));
    open.add(database);
    return database;
  }

  private Content work(Content result) throws InterruptedException {
    starts.incrementAndGet();
    if (!gate.await(20, TimeUnit.SECONDS)) {
      throw new IllegalStateException("the test did not end the work in time");
    }
    return result;
  }
}
