package io.grapevine.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.job.BlobId;
import io.grapevine.job.Bytes;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobStatus;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.testing.FakeCoordinationService.Peers;
import io.grapevine.testing.Settings;
import java.io.EOFException;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Work streams that break within a large content. */
@Tag("slow")
class TransferTest {
  /** More than a stream has in flight, and than a receiver keeps at least. */
  private static final int SIZE = 12 << 20;

  /** Breaks after one block of each content. */
  private static final WorkChannel BREAKING =
      (WorkChannel)
          Proxy.newProxyInstance(
              WorkChannel.class.getClassLoader(),
              new Class<?>[] {WorkChannel.class},
              (_, _, arguments) -> {
                @SuppressWarnings("unchecked") // Only readContent is called.
                var onBreak = (Consumer<Bytes>) arguments[3];
                onBreak.accept(Bytes.of(_ -> new byte[1], BlobId.BLOCK_SIZE));
                throw new EOFException();
              });

  private final AtomicInteger starts = new AtomicInteger();
  private final AtomicInteger ends = new AtomicInteger();

  @Test
  void payloadContinuesAfterABreak() throws Exception {
    // It is read for its digest, and then to be sent.
    Content payload = breakingAtRead(2);

    Content result = run(payload, received -> received);

    assertThat(result.digest()).isEqualTo(payload.digest());
    assertThat(ends).hasValue(3);
    assertThat(starts).hasValue(2);
  }

  @Test
  void resultContinuesAfterABreak() throws Exception {
    // It is also read for the receipt of each award.
    Content made = breakingAtRead(3);

    Content result = run(Content.of("text/plain", new byte[1]), _ -> made);

    assertThat(result.digest()).isEqualTo(made.digest());
    assertThat(ends).hasValue(5);
    assertThat(starts).hasValue(4);
  }

  @Test
  void contentMustNotLeaveOutBytesThatHaveNotCome() {
    WorkChannel channel = new LocalChannel(Peers.numbered(1));

    assertThatThrownBy(() -> new Transfer("key").read(channel, 1, 2, Settings.spool(), () -> {}))
        .isInstanceOf(MalformedException.class);
  }

  /** Else each break could add a link to a chain that holds all earlier bytes. */
  @Test
  void contentContinuesOnlyWhereItBroke() {
    Transfer transfer = broken(new Object());

    assertThatThrownBy(() -> transfer.read(BREAKING, 1, SIZE, Settings.spool(), () -> {}))
        .isInstanceOf(MalformedException.class);
  }

  @Test
  void onlyTheLatestBreaksAreKept() {
    Object first = new Object();
    assertThat(broken(first).resume()).isEqualTo(BlobId.BLOCK_SIZE);

    IntStream.range(0, 100).forEach(_ -> broken(new Object()));

    assertThat(new Transfer(first).resume()).isZero();
  }

  private static Transfer broken(Object key) {
    Transfer transfer = new Transfer(key);
    assertThatThrownBy(() -> transfer.read(BREAKING, 0, SIZE, Settings.spool(), () -> {}))
        .isInstanceOf(EOFException.class);
    return transfer;
  }

  /** A content whose last piece cannot be read once, so that its sender resets the stream. */
  private Content breakingAtRead(int number) throws IOException {
    Bytes.Source source =
        position -> {
          starts.addAndGet(position == 0 ? 1 : 0);
          int skipped = (int) (position % Bytes.PIECE_MAX);
          if (position >= SIZE - Bytes.PIECE_MAX && ends.incrementAndGet() == number) {
            throw new IOException("the test breaks the stream");
          }
          byte[] piece = ByteBuffer.allocate(Bytes.PIECE_MAX).putLong(position - skipped).array();
          return Bytes.wrap(piece).slice(skipped, piece.length).array();
        };
    return Content.of("application/octet-stream", Bytes.of(source, SIZE), () -> {});
  }

  private static Content run(Content payload, ScriptedRunner.Script script) throws Exception {
    ScriptedRunner runner = new ScriptedRunner(script);
    var worksOnAll = Settings.worker(runner.concurrency()).payloadSizeMax(SIZE).config();
    try (TestPeer requester = TestPeer.requester(Networks.OWN);
        TestPeer worker = TestPeer.of(Networks.OWN, setup -> setup.worker(worksOnAll, runner))) {
      worker.connect(requester);
      JobOptions options = JobOptions.builder().timeout(Duration.ofMinutes(2)).build();
      var request = new JobRequest(ScriptedRunner.ECHO, payload, options, "", null);
      var accepted = (Submission.Accepted) requester.coordination.submit(request);

      Job job =
          requester.coordination.await(accepted.job().id(), Duration.ofMinutes(2)).orElseThrow();

      assertThat(job.status()).as(job.toString()).isEqualTo(JobStatus.SUCCEEDED);
      assertThat(job.attempts()).hasSize(1);
      return requester.coordination.journal().result(job.id()).orElseThrow();
    }
  }
}
