package io.grapevine.files.exchange;

import static io.grapevine.job.data.BlobId.BLOCK_SIZE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.JobFiles;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.files.BlockStore;
import io.grapevine.job.AttemptEnd;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobStatus;
import io.grapevine.job.data.Bytes;
import io.grapevine.libp2p.host.Swarm;
import io.grapevine.network.NetworkObserver;
import io.grapevine.network.Networks;
import io.grapevine.network.ScriptedRunner;
import io.grapevine.network.TestPeer;
import io.grapevine.testing.Settings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Payloads and results of several blocks between whole peers, with and without block stores. */
@Tag("slow")
class LargeContentTest {
  private static final int BLOCKS = 3;
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final Content SMALL = Content.of("text/plain", new byte[1]);

  private final AtomicInteger blocksSent = new AtomicInteger();
  private final Content large = content((long) BLOCKS * BLOCK_SIZE);
  private TestPeer requester;
  private TestPeer worker;
  @TempDir private Path folder;

  /** What the disk of the worker's blocks seems to have free. */
  private volatile long freeBytes = 1L << 40;

  private volatile int breakAtBlock;
  private volatile ScriptedRunner.Script work =
      payload -> Content.of("text/plain", payload.digest().toBytes());

  @SuppressWarnings("NullAway.Init") // Each test starts its peers.
  LargeContentTest() throws IOException {}

  private void start(boolean requesterHasBlocks, boolean workerHasBlocks) throws IOException {
    ScriptedRunner runner = new ScriptedRunner(payload -> work.run(payload));
    var config = Settings.worker(runner.concurrency()).payloadSizeMax(1 << 30).config();
    requester =
        new TestPeer(
            Networks.OWN,
            host -> requesterHasBlocks ? files(host, () -> 1L << 40) : JobFiles.NONE,
            setup -> setup);
    worker =
        new TestPeer(
            Networks.OWN,
            host -> workerHasBlocks ? files(host, () -> freeBytes) : JobFiles.NONE,
            setup -> setup.worker(config, runner));
    worker.connect(requester);
  }

  private JobFiles files(Swarm host, LongSupplier free) {
    Path own = folder.resolve(host.peerId().toString());
    BlockStore store = new BlockStore(own, 1L << 30, free, InstantSource.system());
    var exchange = new BlockExchange(host, store, NetworkObserver.NONE);
    return new BlockJobFiles(host.peerId(), exchange, new TestPeer.EmptyCatalog(), LIMIT);
  }

  @AfterEach
  void stop() {
    requester.close();
    worker.close();
  }

  @Test
  void payloadContinuesAfterABreakAndIsNotSentForTheNextJob() throws Exception {
    start(true, true);
    breakAtBlock = 2;

    Job first = finished(submit(large));
    Job second = finished(submit(large));

    assertThat(first.attempts()).hasSize(1);
    assertThat(result(first).bytes().array()).isEqualTo(large.digest().toBytes());
    assertThat(result(second).bytes().array()).isEqualTo(large.digest().toBytes());
    assertThat(blocksSent).hasValue(BLOCKS + 1);
  }

  @Test
  void resultContinuesAfterABreak() throws Exception {
    start(true, true);
    breakAtBlock = 2;
    work = _ -> large;

    Job job = finished(submit(SMALL));

    assertThat(job.attempts()).hasSize(1);
    assertThat(result(job).digest()).isEqualTo(large.digest());
    assertThat(blocksSent).hasValue(BLOCKS + 1);
  }

  @Test
  void contentsWithSecretsStayOnTheWorkStreamIfOneSideKnowsOfThem() throws Exception {
    start(true, true);
    work = _ -> large;

    for (TestPeer knowing : new TestPeer[] {requester, worker}) {
      knowing.hasSecrets = true;
      assertThat(result(finished(submit(large))).digest()).isEqualTo(large.digest());
      knowing.hasSecrets = false;
    }

    assertThat(blocksSent).hasValue(0);
  }

  @Test
  void workerWithAFullDiskSaysSoAndGetsTheJobAgain() throws Exception {
    start(true, true);
    freeBytes = 0;

    JobId id = submit(large);

    await()
        .atMost(LIMIT)
        .untilAsserted(
            () ->
                assertThat(requester.coordination.journal().find(id).orElseThrow().attempts())
                    .anySatisfy(
                        attempt -> {
                          assertThat(attempt.end()).isEqualTo(AttemptEnd.NOT_BEGUN);
                          assertThat(attempt.detail())
                              .contains("cannot store the payload", "is full");
                        }));
    freeBytes = 1L << 40;
    finished(id);
    assertThat(blocksSent).hasValue(BLOCKS);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void contentOf32MiBTravelsOnTheWorkStreamIfOneSideHasNoBlocks(boolean isRequester)
      throws Exception {
    start(!isRequester, isRequester);
    Content largest = content(JobFiles.SIZE_MAX_WITHOUT_BLOCKS);
    work = payload -> payload.digest().equals(largest.digest()) ? largest : SMALL;

    assertThat(result(finished(submit(largest))).digest()).isEqualTo(largest.digest());
    assertThat(blocksSent).hasValue(0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void largerResultFailsItsJobAtOnceIfOneSideHasNoBlocks(boolean isRequester) throws Exception {
    start(!isRequester, isRequester);
    Content tooLarge = content(JobFiles.SIZE_MAX_WITHOUT_BLOCKS + 1);
    work = _ -> tooLarge;

    Job job = requester.coordination.await(submit(SMALL), LIMIT).orElseThrow();

    assertThat(job.status()).isEqualTo(JobStatus.FAILED);
    assertThat(job.attempts())
        .singleElement()
        .satisfies(
            attempt ->
                assertThat(attempt.detail())
                    .contains("33554433 bytes", "32 MiB", "Store the data elsewhere"));
  }

  private Content content(long size) throws IOException {
    return Content.of("text/plain", Bytes.of(this::read, size), () -> {});
  }

  /** Each piece is different. Only the thread that serves blocks counts them, and can break. */
  private byte[] read(long position) throws IOException {
    if (position % BLOCK_SIZE == 0
        && Thread.currentThread().getName().equals("blocks-send")
        && blocksSent.incrementAndGet() == breakAtBlock) {
      throw new IOException("the test breaks the stream");
    }
    // Zeros would be holes. Bytes this uniform are cut only at the largest size of a chunk.
    byte[] piece = new byte[Bytes.PIECE_MAX];
    Arrays.fill(piece, (byte) 1);
    return ByteBuffer.wrap(piece).putLong(position).array();
  }

  private JobId submit(Content payload) {
    JobOptions options = JobOptions.builder().timeout(LIMIT).maxAttempts(10).build();
    var request = new JobRequest(ScriptedRunner.ECHO, payload, options, "", null);
    return ((Submission.Accepted) requester.coordination.submit(request)).job().id();
  }

  private Job finished(JobId id) throws InterruptedException {
    Job job = requester.coordination.await(id, LIMIT).orElseThrow();
    assertThat(job.status()).as(job.toString()).isEqualTo(JobStatus.SUCCEEDED);
    return job;
  }

  private Content result(Job job) {
    return requester.coordination.journal().result(job.id()).orElseThrow();
  }
}
