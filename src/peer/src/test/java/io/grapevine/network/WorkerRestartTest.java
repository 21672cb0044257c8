package io.grapevine.network;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.ResultStore;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.storage.jobs.JobStoreConfig;
import io.grapevine.storage.jobs.JobStores;
import io.grapevine.storage.jobs.SqlResultStore;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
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
    deliversWhatItFinishedBeforeItsRestart("hello");
  }

  @Test
  void largeResultIsDeliveredAfterARestart() throws Exception {
    deliversWhatItFinishedBeforeItsRestart("x".repeat(100_000));
  }

  private void deliversWhatItFinishedBeforeItsRestart(String payload) throws Exception {
    Database disk = database("worker.db");
    ResultStore before = new SqlResultStore(disk, workerKey.peerId());
    TestPeer worker = worker(before);
    JobId id = dieWithARun(worker, payload);
    gate.countDown();
    await().atMost(LIMIT).until(() -> before.recall().join().size() == 1);
    worker.close();
    disk.close();
    ResultStore after = new SqlResultStore(database("worker.db"), workerKey.peerId());
    TestPeer reborn = worker(after);
    TestPeer requester = requester(database("jobs.db"));
    reborn.connect(requester);
    Job job = requester.finished(id);
    assertThat(job.status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(job.attempts()).hasSize(1);
    assertThat(starts).hasValue(1);
    assertThat(requester.coordination.store().result(id))
        .contains(Content.of("text/plain", payload.getBytes(UTF_8)));
    await().atMost(LIMIT).until(() -> after.recall().join().isEmpty());
  }

  private JobId dieWithARun(TestPeer worker, String payload) throws Exception {
    Database database = database("jobs.db");
    TestPeer requester = requester(database);
    worker.connect(requester);
    JobId id = requester.submit(ScriptedRunner.ECHO, payload, null);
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

  private TestPeer worker(ResultStore results) throws IOException {
    ScriptedRunner runner = new ScriptedRunner(this::work);
    WorkerConfig config = Settings.worker(runner.concurrency()).maxResultsDisk(1 << 20).config();

    TestPeer worker =
        TestPeer.of(
            () -> Networks.own(workerKey), setup -> setup.worker(config, runner).results(results));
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

  private Content work(Content payload) throws InterruptedException {
    starts.incrementAndGet();
    if (!gate.await(20, TimeUnit.SECONDS)) {
      throw new IllegalStateException("the test did not end the work in time");
    }
    return payload;
  }
}
