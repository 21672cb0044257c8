package io.grapevine.network;

import static io.grapevine.testing.JobSamples.blob;
import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.testing.JobSamples.files;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static io.grapevine.testing.JobSamples.readFiles;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.files.Sweeps;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.Settings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Jobs with files between real peers on loopback. */
@Tag("slow")
class FileTransferTest {
  private static final Blob FILE = blob(4 * Bytes.MAX_PIECE);

  private volatile ScriptedRunner.Script script = FileTransferTest::digests;
  @AutoClose private final TestPeer requester = TestPeer.requester(Networks.OWN);

  @AutoClose
  private final TestPeer worker = TestPeer.worker(Networks.OWN, payload -> script.run(payload));

  private final CompletableFuture<Boolean> gate = new CompletableFuture<>();

  FileTransferTest() throws IOException {
    requester.connect(worker);
  }

  @AfterEach
  void openGate() {
    gate.complete(true);
  }

  @Test
  void fileTravelsOnceForConcurrentAndLaterJobs() throws Exception {
    Watched shared = new Watched(FILE, gate::join);
    JobId first = submit(requester, shared.blob());
    JobId second = submitWaiterFor(shared);
    openGate();

    assertGot(requester, first, FILE);
    assertGot(requester, second, FILE, blob(100_000));
    Sweeps.unpinJobs(worker.folder);
    assertGot(requester, submit(requester, shared.blob()), FILE);
    assertThat(shared.transfers).hasValue(1);
  }

  @Test
  void waitingJobFetchesTheFileWhenTheFetchingOneIsCancelled() throws Exception {
    Watched shared = new Watched(FILE, gate::join);
    JobId first = submit(requester, shared.blob());
    JobId second = submitWaiterFor(shared);

    requester.coordination.cancel(first, "not needed");

    assertGot(requester, second, FILE, blob(100_000));
    assertThat(worker.folder.root().resolve("tmp")).isEmptyDirectory();
  }

  @Test
  void payloadContinuesAfterACut() throws Exception {
    Watched cut = cutOnItsWayTo(worker);
    assertGot(requester, submit(requester, cut.blob()), FILE);
    assertThat(cut.transfers).hasValue(1);
  }

  @Test
  void resultContinuesAfterACut() throws Exception {
    Watched cut = cutOnItsWayTo(requester);
    script = _ -> files(cut.blob());
    assertThat(readFiles(result(requester, submit(requester)))).containsExactly(FILE);
    assertThat(cut.transfers).hasValue(1);
  }

  @Test
  void damagedCacheEntryIsFetchedAgainWithinTheAttempt() throws Exception {
    assertGot(requester, submit(requester, FILE), FILE);
    Path cached =
        worker.folder.root().resolve("cache", requester.id().toString(), FILE.digest().hex());
    byte[] bytes = Files.readAllBytes(cached);
    bytes[3 * Bytes.MAX_PIECE] ^= 1;
    Files.write(cached, bytes);

    assertGot(requester, submit(requester, FILE), FILE);
  }

  @Test
  void cacheServesNoOtherRequester() throws Exception {
    Watched shared = new Watched(FILE, () -> {});
    assertGot(requester, submit(requester, shared.blob()), FILE);
    try (TestPeer other = TestPeer.requester(Networks.OWN)) {
      other.connect(worker);
      assertGot(other, submit(other, shared.blob()), FILE);
    }
    assertThat(shared.transfers).hasValue(2);
  }

  @Test
  void filesThatNeedSeveralRequestsAllArrive() throws Exception {
    Blob[] many = IntStream.range(0, 2_100).mapToObj(JobSamples::blob).toArray(Blob[]::new);
    assertGot(requester, submit(requester, many), many);
  }

  @ParameterizedTest
  @CsvSource({"false, 10", "false, 200000", "true, 10", "true, 200000"})
  void missingStoredFileFailsOnlyItsJob(boolean isOwnWorker, int size) throws Exception {
    script =
        payload -> {
          gate.join();
          return digests(payload);
        };
    ScriptedRunner runner = new ScriptedRunner(script);
    try (TestPeer peer =
        TestPeer.withStore(
            setup ->
                isOwnWorker
                    ? setup.worker(Settings.worker(runner.concurrency()).config(), runner)
                    : setup)) {
      JobId broken = submit(peer, blob(size));
      JobId sound = submit(peer, FILE);
      Files.delete(peer.folder.root().resolve(blob(size).digest().hex()));
      openGate();
      if (!isOwnWorker) {
        peer.connect(worker);
      }

      Job failed = peer.finished(broken);
      assertThat(failed.status()).isEqualTo(JobStatus.FAILED);
      assertThat(failed.attempts()).hasSize(1);
      assertThat(peer.coordination.store().history(broken)).asString().contains("damaged");
      assertGot(peer, sound, FILE);
      assertGot(peer, submit(peer, blob(size)), blob(size));
    }
  }

  @Test
  void resultThatIsDamagedAtItsWorkerIsMadeAgain() throws Exception {
    AtomicInteger runs = new AtomicInteger();
    script =
        _ ->
            files(
                runs.incrementAndGet() == 1
                    ? FILE.from(worker.folder.of(JobSamples.job(1)))
                    : FILE);
    JobId id = submit(requester);

    assertThat(requester.finished(id).status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(readFiles(requester.coordination.store().result(id).orElseThrow()))
        .containsExactly(FILE);
    assertThat(runs).hasValue(2);
  }

  /**
   * Submits a job that needs a file in transit. The transfer of its other file shows that it waits.
   */
  private JobId submitWaiterFor(Watched shared) {
    await().untilTrue(shared.isHalfway);
    Watched own = new Watched(blob(100_000), () -> {});
    JobId id = submit(requester, shared.blob(), own.blob());
    await().until(() -> own.transfers.get() > 0);
    return id;
  }

  private static Watched cutOnItsWayTo(TestPeer receiver) {
    return new Watched(
        FILE,
        () -> {
          await()
              .untilAsserted(
                  () -> assertThat(receiver.folder.root().resolve("tmp")).isNotEmptyDirectory());
          throw new UncheckedIOException(new IOException("the link is cut"));
        });
  }

  private static JobId submit(TestPeer peer, Blob... blobs) {
    return peer.submit(ScriptedRunner.ECHO, files(blobs), null);
  }

  private static Content digests(Content payload) {
    return content(readFiles(payload).stream().map(Blob::digest).toList().toString());
  }

  /** Checks that the handler of a job has read these files. */
  private static void assertGot(TestPeer peer, JobId id, Blob... blobs)
      throws InterruptedException {
    assertThat(result(peer, id).digest()).isEqualTo(digests(files(blobs)).digest());
  }

  private static Content result(TestPeer peer, JobId id) throws InterruptedException {
    Job job = peer.finished(id);
    assertThat(job.status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(job.attempts()).filteredOn(attempt -> attempt.startedAt() != null).hasSize(1);
    return peer.coordination.store().result(id).orElseThrow();
  }

  /**
   * Counts how often a blob is sent from its start, and runs an action in the middle of the first
   * time.
   */
  private static final class Watched implements Bytes.Source {
    final AtomicInteger transfers = new AtomicInteger();
    final AtomicBoolean isHalfway = new AtomicBoolean();
    private final Blob original;
    private final Runnable halfway;

    Watched(Blob original, Runnable halfway) {
      this.original = original;
      this.halfway = halfway;
    }

    Blob blob() {
      return new Blob(Bytes.of(this, original.size()), original.digest());
    }

    @Override
    public byte[] read(long position) throws IOException {
      if (position == 0) {
        transfers.incrementAndGet();
      } else if (position >= original.size() / 2 && !isHalfway.getAndSet(true)) {
        halfway.run();
      }
      return original.bytes().pieceAt(position);
    }
  }
}
