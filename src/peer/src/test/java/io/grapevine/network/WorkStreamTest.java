package io.grapevine.network;

import static io.grapevine.network.OutgoingFixture.PAYLOAD;
import static io.grapevine.network.OutgoingFixture.attempt;
import static io.grapevine.network.RawWorkStream.NOTHING;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.monitoring.JobTracing;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.LogPiece;
import io.grapevine.job.PackedContent;
import io.grapevine.job.Progress;
import io.grapevine.job.Receipt;
import io.grapevine.job.data.Bytes;
import io.grapevine.network.wire.ReceiptCodec;
import io.grapevine.network.wire.WorkMessage;
import io.grapevine.network.wire.WorkMessage.Part;
import io.grapevine.testing.JobSamples;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.WorkerEffect;
import io.grapevine.worker.WorkerEvent;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The worker's end of a work stream, with a requester whose messages are written by hand. */
class WorkStreamTest {
  private static final int MAX_CHANNELS = 1_024;

  private final RecordedEvents events = new RecordedEvents();
  private final PeerNetwork network = Networks.OWN.start();
  private final RawPeer requester = new RawPeer();

  /** The writer of the stream takes a permit for each frame. */
  private final Semaphore writes = new Semaphore(1_000);

  private final NetworkObserver observer =
      new NetworkObserver() {
        @Override
        public void workFrameSent(int messages, int receipts) {
          writes.acquireUninterruptibly();
        }
      };
  private final NetworkContext context =
      new NetworkContext(network, Networks.config(), events, observer, JobTracing.NONE);
  private final IncomingAttempts attempts = new IncomingAttempts(context, new FileServer(context));
  private RawWorkStream stream;

  WorkStreamTest() throws IOException {}

  @BeforeEach
  void open() throws IOException {
    attempts.start();
    stream = new RawWorkStream(requester.open(network, Topics.WORK_PROTOCOL));
  }

  @AfterEach
  void stop() {
    writes.release(1_000);
    attempts.close(System.nanoTime());
    network.close();
    requester.close();
  }

  @Test
  void resultsThatWaitTogetherShareOneSignature() throws Exception {
    award(100);
    writes.drainPermits();
    attempts.with(assignment(1), attempt -> attempt.confirm(true));
    await().until(writes::hasQueuedThreads);
    IntStream.rangeClosed(2, 100)
        .forEach(job -> attempts.with(assignment(job), attempt -> attempt.confirm(true)));
    IntStream.rangeClosed(1, 100).forEach(job -> deliver(job, PAYLOAD));
    writes.release(1_000);

    stream.readParts(200);
    assertThat(stream.receipts).hasSize(2);
    assertThat(ReceiptCodec.open(stream.receipts.getFirst().array()))
        .hasSize(ReceiptCodec.MAX_RECEIPTS);
    Receipt last =
        requireNonNull(
            ReceiptCodec.open(stream.receipts.getLast().array()).get(attempt(100).job()));
    assertThat(last.requester()).isEqualTo(requester.id());
    assertThat(last.result())
        .isEqualTo(JobSamples.keyedDigest(awardOf(100).digestKey(), PAYLOAD.bytes()));
  }

  @Test
  void largestResultsTravelOnTheSharedStream() throws Exception {
    award(20);
    writes.drainPermits();
    for (int job = 1; job <= 20; job++) {
      attempts.with(assignment(job), attempt -> attempt.confirm(true));
      deliver(job, Content.of("text/plain", new byte[WorkStream.MAX_CONTENT]));
    }
    writes.release(1_000);
    stream.readParts(40);
    assertThat(stream.contents)
        .filteredOn(content -> content.size() == WorkStream.MAX_CONTENT)
        .hasSize(20);
  }

  @Test
  void resultThatIsTooLargeIsOnlyAnnounced() throws Exception {
    award(1);
    attempts.with(assignment(1), attempt -> attempt.confirm(true));
    deliver(1, Content.of("text/plain", new byte[WorkStream.MAX_CONTENT + 1]));
    assertThat(((WorkMessage.Result) stream.readParts(2).getLast().message()).ticket()).isNotZero();
    assertThat(new PackedContent(stream.contents.getFirst().array()).size())
        .isEqualTo(WorkStream.MAX_CONTENT + 1);
    assertThat(stream.contents.getFirst().size()).isLessThan(100);
  }

  @Test
  void payloadOfAWrongSizeIsSkippedAndResetsOnlyItsChannel() throws Exception {
    award(2);
    var payload = new WorkMessage.Payload(PAYLOAD.mediaType(), PAYLOAD.size(), 0, null);
    send(
        List.of(
            new Part(1, new WorkMessage.Payload("text/plain", 1, 0, null)),
            new Part(1, payload),
            new Part(2, payload)));
    stream.write(Bytes.wrap(new byte[1 + (int) PAYLOAD.size()]));
    stream.write(PAYLOAD.bytes());
    assertThat(stream.readParts(1)).containsExactly(reset(1));
    assertThat(events.nextOfWorker()).isEqualTo(new WorkerEvent.RequesterLost(assignment(1)));
    assertThat(events.nextOfWorker())
        .isEqualTo(new WorkerEvent.PayloadReceived(assignment(2), PAYLOAD));
  }

  @Test
  void channelBeyondTheLimitIsResetUntilAnotherEnds() throws Exception {
    award(MAX_CHANNELS);
    send(List.of(new Part(2_000, awardOf(2_000))));
    assertThat(stream.readParts(1)).containsExactly(reset(2_000));
    send(List.of(new Part(1, new WorkMessage.Cancel("")), new Part(2_001, awardOf(2_001))));
    assertThat(events.nextOfWorker()).isEqualTo(new WorkerEvent.CancelReceived(assignment(1)));
    assertThat(events.nextOfWorker()).isInstanceOf(WorkerEvent.AwardReceived.class);
  }

  @Test
  void malformedFrameEndsTheStreamAndAllItsAttempts() throws Exception {
    award(2);
    stream.write(Bytes.wrap(new byte[] {1, -1}));
    assertThat(List.of(events.nextOfWorker(), events.nextOfWorker()))
        .containsExactlyInAnyOrder(
            new WorkerEvent.RequesterLost(assignment(1)),
            new WorkerEvent.RequesterLost(assignment(2)));
    assertThatThrownBy(() -> stream.read()).isInstanceOf(IOException.class);
    await()
        .until(
            () -> attempts.find(assignment(1)).isEmpty() && attempts.find(assignment(2)).isEmpty());
  }

  @Test
  void largestLogsAndFailuresAreSplitIntoFramesThatFit() throws Exception {
    String text = "€".repeat(LogPiece.MAX_SIZE);
    Failure failure = Failure.permanent(FailureCode.WORK_FAILED, text).with(text);
    award(20);
    writes.drainPermits();
    for (int job = 1; job <= 20; job++) {
      attempts.with(assignment(job), attempt -> attempt.confirm(true));
      attempts.log(assignment(job), text);
      attempts.with(assignment(job), attempt -> attempt.sendFailure(failure, true, Duration.ZERO));
    }
    writes.release(1_000);

    assertThat(stream.readParts(60))
        .filteredOn(part -> part.channel() == 20)
        .map(Part::message)
        .hasExactlyElementsOfTypes(
            WorkMessage.Confirmation.class, WorkMessage.Log.class, WorkMessage.WorkFailure.class);
  }

  @Test
  void heartbeatsOfManyAttemptsAreOneEmptyFrame() throws Exception {
    award(50);
    writes.drainPermits();
    await()
        .until(
            () -> {
              attempts.with(assignment(1), attempt -> attempt.sendHeartbeat(null));
              return writes.hasQueuedThreads();
            });
    IntStream.rangeClosed(2, 50)
        .forEach(job -> attempts.with(assignment(job), attempt -> attempt.sendHeartbeat(null)));
    attempts.with(assignment(1), attempt -> attempt.confirm(true));
    writes.release(1_000);

    assertThat(stream.readFrame()).isEmpty();
    assertThat(stream.readFrame())
        .containsExactly(new Part(1, new WorkMessage.Confirmation(false)));
  }

  @Test
  void progressIsNotLostBehindAMessageThatWaits() throws Exception {
    award(2);
    writes.drainPermits();
    attempts.with(assignment(1), attempt -> attempt.confirm(true));
    await().until(writes::hasQueuedThreads);
    Progress half = new Progress(50, "");
    attempts.with(assignment(2), attempt -> attempt.confirm(true));
    attempts.with(assignment(2), attempt -> attempt.sendHeartbeat(half));
    writes.release(1_000);

    stream.readFrame();
    assertThat(stream.readFrame()).contains(new Part(2, new WorkMessage.Progressed(half)));
  }

  @Test
  void requesterThatStopsReadingLosesItsStream() throws Exception {
    award(1);
    writes.drainPermits();
    attempts.with(assignment(1), attempt -> attempt.confirm(true));
    await().until(writes::hasQueuedThreads);
    for (int i = 0; i < 10_000; i++) {
      attempts.with(assignment(1), attempt -> attempt.sendHeartbeat(new Progress(1, "")));
    }
    writes.release(1_000);

    assertThatThrownBy(() -> stream.readParts(10_000)).isInstanceOf(IOException.class);
    assertThat(events.nextOfWorker()).isEqualTo(new WorkerEvent.RequesterLost(assignment(1)));
  }

  @Test
  void localLinkDeliversContentsUncopiedEvenAfterItsEnd() throws Exception {
    WorkLink.Local link = new WorkLink.Local();
    WorkLink other = link.otherEnd();
    link.write(new byte[] {7}, List.of(Bytes.wrap(new byte[3]), PAYLOAD.bytes()));
    link.close();

    assertThat(other.read()).containsExactly(7);
    other.skipContent(3);

    assertThat(other.readContent((int) PAYLOAD.size(), () -> {})).isSameAs(PAYLOAD.bytes());
    assertThatThrownBy(other::read).isInstanceOf(EOFException.class);
  }

  /** Awards the jobs from 1 to this number, each on the channel of its number. */
  private void award(int count) throws Exception {
    for (int job = 1; job <= count; job++) {
      send(List.of(new Part(job, awardOf(job))));
      assertThat(((WorkerEvent.AwardReceived) events.nextOfWorker()).assignment())
          .isEqualTo(assignment(job));
    }
  }

  private void deliver(int job, Content result) {
    var done =
        new WorkerEffect.SendResult(
            assignment(job), result, JobSamples.usage(result), Duration.ZERO);
    attempts.with(assignment(job), attempt -> attempt.sendResult(done));
  }

  private WorkMessage.Award awardOf(int job) {
    return requester.award(attempt(job), RawPeer.NEVER_BID, PAYLOAD.size(), PAYLOAD);
  }

  private Assignment assignment(int job) {
    return new Assignment(requester.id(), attempt(job), RawPeer.NEVER_BID);
  }

  private static Part reset(int channel) {
    return new Part(channel, new WorkMessage.Reset());
  }

  private void send(List<Part> parts) throws IOException {
    stream.send(parts, NOTHING);
  }
}
