package io.grapevine.network;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.coordination.monitoring.JobTracing;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobId;
import io.grapevine.job.LogPiece;
import io.grapevine.job.Progress;
import io.grapevine.job.Usage;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.network.wire.WorkMessage;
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

/** A requester that comes back on another stream while its worker still has the first. */
class ReattachmentTest {
  private static final JobId JOB = JobId.at(1, 2, 3);
  private static final AttemptId ATTEMPT = new AttemptId(JOB, 1);
  private static final ReservationId RESERVATION = new ReservationId(7);

  private final RecordedEvents events = new RecordedEvents();
  private final PeerNetwork network = Networks.OWN.start();
  private final NetworkContext context =
      new NetworkContext(network, Networks.config(), events, NetworkObserver.NONE, JobTracing.NONE);
  private final IncomingAttempts attempts = new IncomingAttempts(context, new FileServer(context));
  private final RawPeer requester = new RawPeer();
  private final Assignment assignment = new Assignment(requester.id(), ATTEMPT, RESERVATION);

  ReattachmentTest() throws IOException {}

  @BeforeEach
  void start() {
    attempts.start();
  }

  @AfterEach
  void stop() {
    attempts.close(System.nanoTime());
    network.close();
    requester.close();
  }

  @Test
  void secondStreamReplacesTheFirstAndTheRequesterIsNotLost() throws Exception {
    RawWorkStream first = award();
    assertThat(events.nextOfWorker()).isInstanceOf(WorkerEvent.AwardReceived.class);
    attempts.with(assignment, attempt -> attempt.confirm(true));
    assertThat(first.read()).isInstanceOf(WorkMessage.Confirmation.class);
    RawWorkStream second = award();
    assertThat(events.nextOfWorker()).isInstanceOf(WorkerEvent.AwardReceived.class);
    assertThat(first.read()).isEqualTo(new WorkMessage.Reset());
    attempts.with(assignment, attempt -> attempt.confirm(true));
    assertThat(second.read()).isInstanceOf(WorkMessage.Confirmation.class);
    second.reset();
    assertThat(events.nextOfWorker()).isEqualTo(new WorkerEvent.RequesterLost(assignment));
    assertThat(events.workerEvents).isEmpty();
  }

  @Test
  void messagesForTheFirstStreamAreNotSentOnTheSecondBeforeItsAnswer() throws Exception {
    award();
    events.nextOfWorker();
    attempts.with(assignment, attempt -> attempt.confirm(true));
    RawWorkStream second = award();
    events.nextOfWorker();
    attempts.with(assignment, attempt -> attempt.sendHeartbeat(new Progress(1, "")));
    attempts.with(assignment, attempt -> attempt.sendFailure(stopping(), true, Duration.ZERO));
    attempts.with(assignment, attempt -> attempt.confirm(true));
    assertThat(second.read()).isInstanceOf(WorkMessage.Confirmation.class);
    attempts.with(assignment, attempt -> attempt.sendHeartbeat(new Progress(2, "")));
    assertThat(second.read()).isEqualTo(new WorkMessage.Progressed(new Progress(2, "")));
  }

  @Test
  void awardsThatArriveTogetherGetOneConfirmationAndOneResult() throws Exception {
    award();
    events.nextOfWorker();
    RawWorkStream second = award();
    events.nextOfWorker();
    Content empty = Content.of("text/plain", new byte[0]);
    Usage usage = new Usage(Duration.ZERO, 0, 0);
    var result = new WorkerEffect.SendResult(assignment, empty, usage, Duration.ZERO);

    for (int answer = 0; answer < 2; answer++) {
      attempts.with(assignment, attempt -> attempt.confirm(false));
      attempts.with(assignment, attempt -> attempt.sendResult(result));
    }

    assertThat(second.read()).isInstanceOf(WorkMessage.Confirmation.class);
    assertThat(second.read()).isInstanceOf(WorkMessage.Result.class);
    attempts.close(System.nanoTime() + Duration.ofSeconds(5).toNanos());
    assertThatThrownBy(second::read).isInstanceOf(IOException.class);
  }

  @Test
  void lastMessageIsSentBeforeThePeerStops() throws Exception {
    RawWorkStream stream = award();
    events.nextOfWorker();
    attempts.with(assignment, attempt -> attempt.confirm(true));
    attempts.with(assignment, attempt -> attempt.sendFailure(stopping(), true, Duration.ZERO));
    attempts.close(System.nanoTime() + Duration.ofSeconds(5).toNanos());
    assertThat(stream.read()).isInstanceOf(WorkMessage.Confirmation.class);
    assertThat(stream.read())
        .isEqualTo(new WorkMessage.WorkFailure(stopping(), true, Duration.ZERO));
  }

  @Test
  void logIsSentAgainWithWhatWasWrittenWhileTheRequesterWasAway() throws Exception {
    RawWorkStream first = award();
    events.nextOfWorker();
    attempts.with(assignment, attempt -> attempt.confirm(true));
    first.read();
    attempts.log(assignment, "a");
    assertThat(first.read()).isEqualTo(log(1, "a"));
    first.reset();
    events.nextOfWorker();
    attempts.log(assignment, "b");

    RawWorkStream second = award();
    events.nextOfWorker();
    attempts.with(assignment, attempt -> attempt.confirm(true));

    assertThat(second.read()).isInstanceOf(WorkMessage.Confirmation.class);
    assertThat(second.read()).isEqualTo(log(2, "ab"));
    attempts.log(assignment, "c");
    attempts.with(assignment, attempt -> attempt.sendFailure(stopping(), true, Duration.ZERO));
    assertThat(second.read()).isEqualTo(log(3, "c"));
    assertThat(second.read()).isInstanceOf(WorkMessage.WorkFailure.class);
  }

  @Test
  void codeVersionIsSentAgainOnANewStream() throws Exception {
    RawWorkStream first = award();
    events.nextOfWorker();
    attempts.confirm(assignment, true);
    first.read();
    attempts.runs(assignment, "v2");
    assertThat(first.read()).isEqualTo(new WorkMessage.Running("v2"));

    RawWorkStream second = award();
    events.nextOfWorker();
    attempts.confirm(assignment, false);

    assertThat(second.read()).isInstanceOf(WorkMessage.Confirmation.class);
    assertThat(second.read()).isEqualTo(new WorkMessage.Running("v2"));
  }

  private static WorkMessage log(long end, String text) {
    return new WorkMessage.Log(new LogPiece(end, Bytes.wrap(text.getBytes(UTF_8))));
  }

  private static Failure stopping() {
    return Failure.transientFailure(FailureCode.WORKER_STOPPING, "it stops");
  }

  /** Presents the award on a new stream. */
  private RawWorkStream award() throws IOException {
    RawWorkStream stream = new RawWorkStream(requester.open(network, Topics.WORK_PROTOCOL));
    stream.send(
        new WorkMessage.Award(
            ATTEMPT,
            RESERVATION,
            JobSamples.credential(requester.id()),
            ScriptedRunner.ECHO,
            0,
            Digest.of(new byte[0]),
            Bytes.wrap(new byte[Digest.SIZE_BYTES]),
            Duration.ofMinutes(1),
            Duration.ofSeconds(5),
            0,
            null,
            false,
            0,
            Map.of(),
            false));
    return stream;
  }
}
