package io.grapevine.network;

import static io.grapevine.network.OutgoingFixture.PAYLOAD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.network.wire.WorkMessage;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.testing.JobSamples;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The requester's end of an attempt whose payload does not wait for the worker's answer. */
class PayloadAheadTest {
  private static final AttemptId ATTEMPT = OutgoingFixture.attempt(1);

  private final OutgoingFixture requester = new OutgoingFixture();
  private final RecordedEvents events = requester.events;

  PayloadAheadTest() throws IOException {}

  @AfterEach
  void stop() {
    requester.close();
  }

  @Test
  void payloadFollowsItsAwardAtOnceOnlyOnAStreamThatWasAnswered() throws Exception {
    requester.award(ATTEMPT);
    requester.dial(OutgoingFixture.attempt(2), PAYLOAD);
    RawWorkStream stream = requester.stream();
    assertThat(stream.read()).isInstanceOf(WorkMessage.Award.class);
    assertThat(stream.read()).isInstanceOf(WorkMessage.Award.class);

    stream.send(new WorkMessage.Confirmation(false));
    assertThat(stream.read()).isEqualTo(new WorkMessage.Payload("text/plain", 7, 0, null));
    assertThat(stream.contents).containsExactly(PAYLOAD.bytes());

    requester.award(OutgoingFixture.attempt(3));
    assertThat(stream.read()).isInstanceOf(WorkMessage.Award.class);
    assertThat(stream.read()).isInstanceOf(WorkMessage.Payload.class);
  }

  @Test
  void payloadIsNotSentToAWorkerThatHasIt() throws Exception {
    requester.dial(ATTEMPT, PAYLOAD);
    RawWorkStream stream = requester.stream();
    assertThat(stream.read()).isInstanceOf(WorkMessage.Award.class);
    stream.send(new WorkMessage.Confirmation(true));
    assertThat(events.nextOfAttempt()).isEqualTo(new AttemptEvent.AwardConfirmed(ATTEMPT));

    requester.sendPayload(ATTEMPT, PAYLOAD);
    requester.attempts.with(ATTEMPT, it -> it.abandon(AttemptEnd.CANCELLED));

    assertThat(stream.read()).isInstanceOf(WorkMessage.Cancel.class);
  }

  @Test
  void declineMeansThatNothingHasBegunThoughThePayloadWasSent() throws Exception {
    RawWorkStream stream = awarded();
    stream.send(new WorkMessage.Decline(DeclineReason.NO_BID, "no"));
    stream.send(new WorkMessage.Confirmation(false));
    assertThat(events.nextOfAttempt())
        .isEqualTo(new AttemptEvent.AwardDeclined(ATTEMPT, DeclineReason.NO_BID, "no"));
    assertThat(events.schedulerEvents).isEmpty();
  }

  @Test
  void resultBeforeTheConfirmationEndsTheAttempt() throws Exception {
    RawWorkStream stream = awarded();
    stream.send(new WorkMessage.Result("text/plain", 0, 0, Duration.ZERO));
    assertThat(events.nextOfAttempt()).isInstanceOf(AttemptEvent.DialFailed.class);
  }

  @Test
  void largeResultRenewsTheLeaseWhileItComes() throws Exception {
    requester.lease = Duration.ofMillis(200);
    requester.dial(ATTEMPT, PAYLOAD);
    RawWorkStream stream = requester.stream();
    requester.deliver(
        stream, (WorkMessage.Award) stream.read(), JobSamples.files(JobSamples.blob(1 << 20)));
    RawFiles.Request request = requester.worker.files.next();
    events.schedulerEvents.removeIf(AttemptEvent.HeartbeatReceived.class::isInstance);
    assertThat(events.nextOfAttempt()).isEqualTo(new AttemptEvent.AwardConfirmed(ATTEMPT));
    assertThat(events.nextOfAttempt()).isEqualTo(new AttemptEvent.ResultAnnounced(ATTEMPT, true));
    await()
        .until(
            () -> {
              request.send(PAYLOAD.bytes());
              return events.schedulerEvents.size() > 1;
            });
    assertThat(events.nextOfAttempt()).isEqualTo(new AttemptEvent.HeartbeatReceived(ATTEMPT, null));
  }

  /** A small file is read for the manifest, and a large one when the worker fetches it. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void slowReadOfThePayloadSendsHeartbeats(boolean isLarge) throws Exception {
    Blob file = JobSamples.blob(isLarge ? 1 << 20 : 1_000);
    CompletableFuture<Boolean> storeAnswers = new CompletableFuture<>();
    Bytes.Source slow =
        position -> {
          if (!isLarge || position > 0) {
            storeAnswers.join();
          }
          return file.bytes().pieceAt(position);
        };
    Content payload = JobSamples.files(new Blob(Bytes.of(slow, file.size()), file.digest()));
    requester.lease = Duration.ofMillis(200);
    requester.dial(ATTEMPT, payload);
    RawWorkStream stream = requester.stream();
    stream.read();
    stream.send(new WorkMessage.Confirmation(false));

    requester.sendPayload(ATTEMPT, payload);
    try {
      if (isLarge) {
        long ticket = ((WorkMessage.Payload) stream.read()).ticket();
        Thread.startVirtualThread(
            new FutureTask<>(
                () -> requester.worker.files.fetch(requester.network, ticket, file, 0)));
      }
      for (int heartbeat = 0; heartbeat < 3; heartbeat++) {
        assertThat(stream.readFrame()).isEmpty();
      }
    } finally {
      storeAnswers.complete(true);
    }
  }

  @Test
  void dialFailsIfTheWorkerIsLost() throws Exception {
    awarded();
    requester.worker.host.close();
    assertThat(events.nextOfAttempt()).isInstanceOf(AttemptEvent.DialFailed.class);
  }

  @Test
  void payloadIsNotSentAfterTheAttemptWasReportedWithoutOne() throws Exception {
    requester.dial(ATTEMPT, PAYLOAD);
    RawWorkStream stream = requester.stream();
    stream.read();
    events.onSchedulerEvent = () -> requester.sendPayload(ATTEMPT, PAYLOAD);
    stream.send(new WorkMessage.Acknowledgement());
    assertThat(events.nextOfAttempt()).isInstanceOf(AttemptEvent.DialFailed.class);

    requester.dial(OutgoingFixture.attempt(2), PAYLOAD);
    assertThat(stream.read()).isEqualTo(new WorkMessage.Reset());
    assertThat(stream.read()).isInstanceOf(WorkMessage.Award.class);
  }

  @Test
  void payloadThatStillWaitsIsNotSentAfterACancellation() throws Exception {
    requester.dials.drainPermits();
    requester.award(ATTEMPT);
    requester.attempts.with(ATTEMPT, it -> it.abandon(AttemptEnd.CANCELLED));
    requester.dials.release();

    assertThat(requester.stream().readFrame())
        .map(WorkMessage.Part::message)
        .hasExactlyElementsOfTypes(WorkMessage.Award.class, WorkMessage.Cancel.class);
  }

  @Test
  void awardThatStillWaitsIsNotSentOnceItIsPresentedAgain() throws Exception {
    requester.dials.drainPermits();
    requester.award(ATTEMPT);
    requester.award(ATTEMPT);
    requester.dials.release(2);

    assertThat(List.of(requester.stream().read(), requester.stream().read()))
        .filteredOn(WorkMessage.Award.class::isInstance)
        .hasSize(1);
  }

  @Test
  void cancellationFollowsThePayload() throws Exception {
    RawWorkStream stream = awarded();
    requester.attempts.with(ATTEMPT, it -> it.abandon(AttemptEnd.CANCELLED));
    assertThat(stream.read()).isEqualTo(new WorkMessage.Cancel("CANCELLED"));
  }

  /** The stream of an attempt whose award and payload the worker has read. */
  private RawWorkStream awarded() throws Exception {
    requester.award(ATTEMPT);
    RawWorkStream stream = requester.stream();
    OutgoingFixture.readAward(stream);
    return stream;
  }
}
