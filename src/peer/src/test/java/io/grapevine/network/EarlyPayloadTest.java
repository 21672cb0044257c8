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
import io.grapevine.worker.Assignment;
import io.grapevine.worker.WorkerEvent;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The worker's end of an attempt whose payload comes before the award is answered. */
class EarlyPayloadTest {
  private static final int LIMIT = SchedulerEffect.SendPayload.MAX_EARLY_SIZE;

  private static final AttemptId ATTEMPT = new AttemptId(JobId.at(1, 2, 3), 1);

  private final RecordedEvents events = new RecordedEvents();
  private final PeerNetwork network = Networks.OWN.start();
  private final NetworkContext context =
      new NetworkContext(network, Networks.config(), events, NetworkObserver.NONE, JobTracing.NONE);
  private final IncomingAttempts attempts = new IncomingAttempts(context, new FileServer(context));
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
    assertThat(stream.read()).isEqualTo(new WorkMessage.Confirmation(false));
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
    stream.send(new WorkMessage.Payload("text/plain", LIMIT + 1, 0, null));
    // A Reset of the channel may come before the end.
    assertThatThrownBy(() -> stream.readParts(2)).isInstanceOf(IOException.class);
    assertThat(events.nextOfWorker()).isInstanceOf(WorkerEvent.AwardReceived.class);
    assertThat(events.nextOfWorker()).isEqualTo(new WorkerEvent.RequesterLost(assignment));
  }

  @Test
  void secondPayloadResetsTheChannel() throws Exception {
    Content payload = Content.of("text/plain", "payload".getBytes(US_ASCII));
    send(payload);
    stream.send(new WorkMessage.Payload("text/plain", payload.size(), 0, null));
    assertThat(stream.read()).isEqualTo(new WorkMessage.Reset());
  }

  private WorkMessage.Award award(Content payload) {
    return requester.award(ATTEMPT, RawPeer.NEVER_BID, payload.size(), payload);
  }

  private void send(Content payload) throws IOException {
    stream.send(award(payload));
    stream.sendPayload(payload);
  }
}
