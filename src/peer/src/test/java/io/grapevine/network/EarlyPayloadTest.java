package io.grapevine.network;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.coordination.monitoring.JobTracing;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.network.wire.WorkMessage;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.testing.JobSamples;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.WorkerEffect;
import io.grapevine.worker.WorkerEvent;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The worker's end of an attempt whose payload comes before the award is answered, or in parts. */
class EarlyPayloadTest {
  private static final int LIMIT = SchedulerEffect.SendPayload.MAX_EARLY_SIZE;
  private static final Content LARGE = JobSamples.content("1234567".repeat(10_000));
  private static final AttemptId ATTEMPT = new AttemptId(JobId.at(1, 2, 3), 1);

  private final RecordedEvents events = new RecordedEvents();
  private final PeerNetwork network = Networks.OWN.start();
  private final IncomingAttempts attempts =
      new IncomingAttempts(
          new NetworkContext(
              network, Networks.CONFIG, events, NetworkObserver.NONE, JobTracing.NONE));
  private final RawPeer requester = new RawPeer();
  private final Assignment assignment = new Assignment(requester.id(), ATTEMPT, RawPeer.NEVER_BID);
  private RawWorkStream stream;

  EarlyPayloadTest() throws IOException {}

  @BeforeEach
  void connect() throws IOException {
    attempts.start();
    stream = new RawWorkStream(requester.open(network, Topics.WORK_PROTOCOL));
  }

  @AfterEach
  void stop() {
    attempts.close(System.nanoTime());
    network.close();
    requester.close();
  }

  @Test
  void submitterOfAnAwardIsReported() throws Exception {
    Content payload = Content.of("text/plain", new byte[1]);
    stream.send(requester.award(ATTEMPT, RawPeer.NEVER_BID, 1, payload, "ada"));
    assertThat(((WorkerEvent.AwardReceived) events.nextOfWorker()).submitter()).isEqualTo("ada");
  }

  @Test
  void earlyPayloadIsReportedAfterTheAward() throws Exception {
    Content payload = Content.of("text/plain", new byte[LIMIT]);
    send(payload);
    assertThat(events.nextOfWorker()).isInstanceOf(WorkerEvent.AwardReceived.class);
    assertThat(events.nextOfWorker())
        .isEqualTo(new WorkerEvent.PayloadReceived(assignment, payload));
    attempts.with(assignment, attempt -> attempt.confirm(true));
    assertThat(stream.read()).isEqualTo(new WorkMessage.Confirmation(false, 0));
  }

  @Test
  void declineArrivesThoughThePayloadCameEarly() throws Exception {
    Content payload = Content.of("text/plain", "payload".getBytes(US_ASCII));
    stream.send(award(payload));
    events.nextOfWorker();
    attempts.with(assignment, attempt -> attempt.decline(DeclineReason.NO_BID, ""));
    stream.sendPayload(payload);
    assertThat(stream.read()).isEqualTo(new WorkMessage.Decline(DeclineReason.NO_BID, ""));
    stream.send(award(payload));
    assertThat(events.nextOfWorker()).isInstanceOf(WorkerEvent.AwardReceived.class);
  }

  @Test
  void largeEarlyPayloadEndsTheStream() throws Exception {
    stream.send(award(Content.of("text/plain", new byte[LIMIT + 1])));
    stream.send(new WorkMessage.Payload("text/plain", LIMIT + 1, null));
    // A Reset of the channel may come before the end.
    assertThatThrownBy(() -> stream.readParts(2)).isInstanceOf(IOException.class);
    assertThat(events.nextOfWorker()).isInstanceOf(WorkerEvent.AwardReceived.class);
    assertThat(events.nextOfWorker()).isEqualTo(new WorkerEvent.RequesterLost(assignment));
  }

  @Test
  void secondPayloadResetsTheChannel() throws Exception {
    Content payload = Content.of("text/plain", "payload".getBytes(US_ASCII));
    send(payload);
    stream.send(new WorkMessage.Payload("text/plain", payload.size(), null));
    assertThat(stream.read()).isEqualTo(new WorkMessage.Reset());
  }

  @Test
  void payloadContinuesBehindWhatAnEarlierStreamBrought() throws Exception {
    RawWorkStream.breakAfter(
        LARGE.bytes().slice(0, 1_000),
        attempts.payloads.restOf(requester.id(), ATTEMPT.job(), LARGE.digest()));
    assertThat(resume(0)).isEqualTo(new WorkMessage.Confirmation(false, 1_000));
    stream.sendPayload(Content.of("text/plain", LARGE.bytes().slice(1_000, LARGE.size()).array()));
    assertThat(events.nextOfWorker()).isEqualTo(new WorkerEvent.PayloadReceived(assignment, LARGE));
  }

  @ParameterizedTest
  @CsvSource({"1000, 69000", "70000, 0", "70001, 0"})
  void resultLeavesOutWhatTheRequesterClaimsToHave(long offset, long rest) throws Exception {
    resume(offset);
    var done =
        new WorkerEffect.SendResult(assignment, LARGE, JobSamples.usage(LARGE), Duration.ZERO);
    attempts.with(assignment, attempt -> attempt.sendResult(done));
    assertThat(stream.read()).isEqualTo(new WorkMessage.Result("text/plain", rest, Duration.ZERO));
    assertThat(stream.contents)
        .allMatch(LARGE.bytes().slice(LARGE.size() - rest, LARGE.size())::equals);
  }

  /** Presents an award on a side stream, and returns the answer. */
  private WorkMessage resume(long resultOffset) throws Exception {
    WorkMessage.Award first = award(LARGE);
    stream.send(
        new WorkMessage.Award(
            ATTEMPT,
            first.reservation(),
            first.credential(),
            first.type(),
            LARGE.size(),
            LARGE.digest(),
            first.digestKey(),
            first.timeLeft(),
            first.lease(),
            0,
            null,
            false,
            true,
            0,
            resultOffset,
            Map.of()));
    events.nextOfWorker();
    attempts.with(assignment, attempt -> attempt.confirm(true));
    return stream.read();
  }

  private WorkMessage.Award award(Content payload) {
    return requester.award(ATTEMPT, RawPeer.NEVER_BID, payload.size(), payload);
  }

  private void send(Content payload) throws IOException {
    stream.send(award(payload));
    stream.sendPayload(payload);
  }
}
