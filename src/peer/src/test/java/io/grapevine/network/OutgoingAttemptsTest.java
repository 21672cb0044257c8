package io.grapevine.network;

import static io.grapevine.network.OutgoingFixture.PAYLOAD;
import static io.grapevine.network.OutgoingFixture.attempt;
import static io.grapevine.network.OutgoingFixture.readAward;
import static io.grapevine.network.RawWorkStream.NOTHING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.LogPiece;
import io.grapevine.job.Progress;
import io.grapevine.job.Usage;
import io.grapevine.job.data.Bytes;
import io.grapevine.libp2p.fuzz.TestKeys;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.network.wire.ReceiptCodec;
import io.grapevine.network.wire.WorkMessage;
import io.grapevine.network.wire.WorkMessage.Part;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.testing.JobSamples;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The requester's end of work streams, with a worker whose messages are written by hand. */
class OutgoingAttemptsTest {
  private static final Content LARGE = Content.of("text/plain", new byte[2_000_000]);

  private final OutgoingFixture fixture = new OutgoingFixture();
  private RawWorkStream shared;

  OutgoingAttemptsTest() throws IOException {}

  /** The first award opens the shared stream, which outlasts its cancellation. */
  @BeforeEach
  void open() throws Exception {
    fixture.dial(attempt(0), PAYLOAD);
    fixture.attempts.with(attempt(0), it -> it.abandon(AttemptEnd.CANCELLED));
    shared = fixture.stream();
    shared.readParts(2);
    shared.send(List.of(), NOTHING);
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void resultsUnderOneSignatureAreEachDeliveredAndAcknowledged() throws Exception {
    List<Part> awards = confirmed(ReceiptCodec.MAX_RECEIPTS);
    Bytes receipts = receipts(fixture.worker.host.keyPair(), awards);
    sendResults(awards, receipts);
    for (Part award : awards) {
      var received = (AttemptEvent.ResultReceived) fixture.events.nextOfAttempt();
      assertThat(received.attempt()).isEqualTo(awardOf(award).attempt());
      assertThat(received.result()).isEqualTo(PAYLOAD);
      assertThat(received.receipt().envelope()).isEqualTo(receipts);
      fixture.attempts.with(received.attempt(), OutgoingAttempt::acknowledge);
    }
    assertThat(shared.readParts(awards.size()))
        .isEqualTo(each(awards, new WorkMessage.Acknowledgement()));
  }

  @Test
  void eventOfAnAttemptAtTheLocalWorkerReachesAnOverloadedScheduler() throws Exception {
    fixture.events.isOverloaded = true;

    // The fixture has no local worker, so the dial fails.
    fixture.dial(
        attempt(1), JobSamples.spec(1, 1, Delivery.AT_LEAST_ONCE), fixture.network.host().peerId());

    assertThat(fixture.events.nextOfAttempt()).isInstanceOf(AttemptEvent.DialFailed.class);
  }

  @Test
  void forgedListMakesEachOfItsResultsInvalid() throws Exception {
    List<Part> awards = confirmed(4);
    byte[] changed = receipts(fixture.worker.host.keyPair(), awards).array().clone();
    changed[changed.length - 1] ^= 1;
    sendResults(awards.subList(0, 2), Bytes.wrap(changed));
    sendResults(awards.subList(2, 4), receipts(TestKeys.pair(1), awards));
    for (int i = 0; i < awards.size(); i++) {
      assertThat(fixture.events.nextOfAttempt())
          .isInstanceOf(AttemptEvent.InvalidResultReceived.class);
    }
    assertThat(shared.readParts(awards.size())).isEqualTo(each(awards, new WorkMessage.Reset()));
  }

  @Test
  void resultWithWrongBytesOrWithoutAnEntryHarmsNoOther() throws Exception {
    List<Part> awards = confirmed(3);
    shared.send(
        each(awards, new WorkMessage.Result(PAYLOAD.mediaType(), PAYLOAD.size(), 0, Duration.ZERO)),
        receipts(fixture.worker.host.keyPair(), awards.subList(1, 3)));
    shared.write(PAYLOAD.bytes());
    shared.write(Bytes.wrap(new byte[(int) PAYLOAD.size()]));
    shared.write(PAYLOAD.bytes());
    assertThat(fixture.events.nextOfAttempt())
        .isInstanceOf(AttemptEvent.InvalidResultReceived.class);
    assertThat(fixture.events.nextOfAttempt())
        .isInstanceOf(AttemptEvent.InvalidResultReceived.class);
    assertThat(fixture.result(attempt(3))).isEqualTo(PAYLOAD);
  }

  @Test
  void brokenStreamLosesConfirmedAttemptsAndPresentsTheOthersAgain() throws Exception {
    confirmed(1);
    fixture.award(attempt(2));
    shared.readParts(2);
    shared.reset();
    assertThat(fixture.events.nextOfAttempt())
        .isInstanceOfSatisfying(
            AttemptEvent.ConnectionLost.class,
            lost -> assertThat(lost.attempt()).isEqualTo(attempt(1)));
    RawWorkStream next = fixture.stream();
    fixture.deliver(next, readAward(next), PAYLOAD);
    assertThat(fixture.result(attempt(2))).isEqualTo(PAYLOAD);
  }

  @Test
  void floodOfLogPiecesIsDroppedAndTheResultStillCounts() throws Exception {
    List<Part> awards = confirmed(1);
    var log = new WorkMessage.Log(new LogPiece(PAYLOAD.size(), PAYLOAD.bytes()));

    for (int i = 0; i < 2_000; i++) {
      shared.send(each(awards, log), NOTHING);
    }
    sendResults(awards, receipts(fixture.worker.host.keyPair(), awards));

    assertThat(fixture.result(attempt(1))).isEqualTo(PAYLOAD);
    assertThat(fixture.events.logs).hasSizeBetween(1, 500);
  }

  @ParameterizedTest
  @CsvSource({"5, 0", "4, 5", "-1, 5", "70000, 65537"})
  void logPieceOfAnImpossibleSizeIsNotStored(long end, int size) throws Exception {
    var log = new WorkMessage.Log(new LogPiece(end, Bytes.wrap(new byte[size])));

    List<Part> parts = each(confirmed(1), log);

    // A long frame can leave before its flush, which then notices the reset.
    assertThatThrownBy(
            () -> {
              shared.send(parts, NOTHING);
              shared.read();
            })
        .isInstanceOf(IOException.class);
    assertThat(fixture.events.logs).isEmpty();
  }

  @Test
  void awardThatMissesTwoStreamsHasFailed() throws Exception {
    fixture.award(attempt(1));
    readAward(shared);
    shared.reset();
    RawWorkStream next = fixture.stream();
    readAward(next);
    next.reset();
    assertThat(fixture.events.nextOfAttempt()).isInstanceOf(AttemptEvent.DialFailed.class);
  }

  @Test
  void idleStreamThatTheWorkerEndsIsReplacedQuietly() throws Exception {
    shared.close();
    fixture.award(attempt(1));
    assertThat(readAward(fixture.stream()).attempt()).isEqualTo(attempt(1));
    assertThat(fixture.events.schedulerEvents).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"DIAL_FAILED", "HEARTBEATS_MISSED"})
  void silentStreamIsReplacedAndEndsAfterItsLastAttempt(AttemptEnd silence) throws Exception {
    List<Part> awards = confirmed(2);
    fixture.attempts.with(attempt(1), it -> it.abandon(silence));
    fixture.award(attempt(3));
    assertThat(readAward(fixture.stream()).attempt()).isEqualTo(attempt(3));

    // The late result of the abandoned attempt is skipped.
    sendResults(awards, receipts(fixture.worker.host.keyPair(), awards));
    assertThat(fixture.result(attempt(2))).isEqualTo(PAYLOAD);
    fixture.attempts.with(attempt(2), OutgoingAttempt::acknowledge);
    assertThat(shared.readParts(2))
        .map(Part::message)
        .containsExactly(new WorkMessage.Cancel(silence.name()), new WorkMessage.Acknowledgement());
    assertThatThrownBy(shared::read).isInstanceOf(IOException.class);
  }

  @Test
  void emptyFrameRenewsTheLeasesOfAllAttempts() throws Exception {
    fixture.lease = Duration.ofMillis(8);
    fixture.award(attempt(1));
    fixture.award(attempt(2));
    await()
        .untilAsserted(
            () -> {
              shared.send(List.of(), NOTHING);
              assertThat(fixture.events.schedulerEvents)
                  .contains(
                      new AttemptEvent.HeartbeatReceived(attempt(1), null),
                      new AttemptEvent.HeartbeatReceived(attempt(2), null));
            });
  }

  @Test
  void remoteWorkerCannotDeclareTheRequestersDiskFull() throws Exception {
    fixture.award(attempt(1));
    readAward(shared);
    shared.send(new WorkMessage.Confirmation(false));
    shared.send(
        new WorkMessage.WorkFailure(
            Failure.permanent(FailureCode.DISK_FULL, "full"), true, Duration.ZERO));

    assertThat(fixture.events.nextOfAttempt()).isInstanceOf(AttemptEvent.AwardConfirmed.class);
    var failed = (AttemptEvent.WorkFailed) fixture.events.nextOfAttempt();
    assertThat(failed.failure().code()).isEqualTo(FailureCode.WORK_FAILED);
  }

  @Test
  void largeResultIsFetchedAndKeepsItsSlot() throws Exception {
    fixture.award(attempt(1));
    fixture.deliver(shared, readAward(shared), LARGE);
    fixture.worker.files.serve(LARGE.body());

    assertThat(fixture.events.nextOfAttempt())
        .isEqualTo(new AttemptEvent.AwardConfirmed(attempt(1)));
    assertThat(fixture.events.nextOfAttempt())
        .isEqualTo(new AttemptEvent.ResultAnnounced(attempt(1), true));
    var received = (AttemptEvent.ResultReceived) fixture.events.nextOfAttempt();
    assertThat(received.result().digest()).isEqualTo(LARGE.digest());
    assertThat(received.slotFor()).isEqualTo(OutgoingFixture.SLOT_TIME);
  }

  @Test
  void largeResultOnTheSharedStreamIsInvalid() throws Exception {
    shared.send(
        each(
            confirmed(1),
            new WorkMessage.Result("text/plain", WorkStream.MAX_CONTENT + 1, 0, Duration.ZERO)),
        NOTHING);
    assertThat(fixture.events.nextOfAttempt())
        .isInstanceOf(AttemptEvent.InvalidResultReceived.class);
  }

  @Test
  void resultThatIsCutOffIsInvalid() throws Exception {
    shared.send(
        each(confirmed(1), new WorkMessage.Result("text/plain", 100, 0, Duration.ZERO)), NOTHING);
    shared.write(PAYLOAD.bytes());
    shared.close();
    assertThat(fixture.events.nextOfAttempt())
        .isInstanceOf(AttemptEvent.InvalidResultReceived.class);
  }

  @Test
  void messageAfterTheResultResetsTheChannelQuietly() throws Exception {
    fixture.award(attempt(1));
    fixture.deliver(shared, readAward(shared), PAYLOAD);
    fixture.result(attempt(1));
    shared.send(new WorkMessage.Progressed(new Progress(1, "")));
    assertThat(shared.read()).isEqualTo(new WorkMessage.Reset());
    assertThat(fixture.events.schedulerEvents).isEmpty();
  }

  @Test
  void awardOfAWorkerIsReset() throws Exception {
    shared.send(fixture.worker.award(attempt(1), RawPeer.NEVER_BID, 0, PAYLOAD));
    assertThat(shared.read()).isEqualTo(new WorkMessage.Reset());
  }

  @Test
  void lastMessagesSurviveAStopThatCancelsNoOtherAttempt() throws Exception {
    confirmed(2);
    fixture.attempts.with(attempt(1), it -> it.abandon(AttemptEnd.CANCELLED));
    fixture.attempts.close(System.nanoTime() + OutgoingFixture.PATIENT.toNanos());
    assertThat(shared.readParts(2))
        .map(Part::message)
        .containsExactly(new WorkMessage.Cancel("CANCELLED"), new WorkMessage.Reset());
  }

  @Test
  void announcedStopCountsOnlyOnceOnAChannel() throws Exception {
    List<Part> awards = confirmed(1);

    shared.send(each(awards, new WorkMessage.Stopping()), NOTHING);
    shared.send(each(awards, new WorkMessage.Stopping()), NOTHING);
    sendResults(awards, receipts(fixture.worker.host.keyPair(), awards));

    AttemptEvent event = fixture.events.nextOfAttempt();
    while (event instanceof AttemptEvent.HeartbeatReceived) {
      event = fixture.events.nextOfAttempt();
    }
    assertThat(event).isEqualTo(new AttemptEvent.StopAnnounced(attempt(1)));
    assertThat(fixture.result(attempt(1))).isEqualTo(PAYLOAD);
  }

  @Test
  void codeVersionCountsOnlyOnceOnAChannel() throws Exception {
    List<Part> awards = confirmed(1);

    shared.send(each(awards, new WorkMessage.Running("v1")), NOTHING);
    shared.send(each(awards, new WorkMessage.Running("v2")), NOTHING);
    sendResults(awards, receipts(fixture.worker.host.keyPair(), awards));

    AttemptEvent event = fixture.events.nextOfAttempt();
    while (event instanceof AttemptEvent.HeartbeatReceived) {
      event = fixture.events.nextOfAttempt();
    }
    assertThat(event).isEqualTo(new AttemptEvent.RunBegan(attempt(1), "v1"));
    assertThat(fixture.result(attempt(1))).isEqualTo(PAYLOAD);
  }

  /** Awards and confirms the jobs from 1 to this number, and returns the parts of their awards. */
  private List<Part> confirmed(int count) throws Exception {
    IntStream.rangeClosed(1, count).forEach(number -> fixture.award(attempt(number)));
    List<Part> awards =
        shared.readParts(2 * count).stream()
            .filter(part -> part.message() instanceof WorkMessage.Award)
            .toList();
    shared.send(each(awards, new WorkMessage.Confirmation(false)), NOTHING);
    for (int number = 1; number <= count; number++) {
      assertThat(fixture.events.nextOfAttempt())
          .isEqualTo(new AttemptEvent.AwardConfirmed(attempt(number)));
    }
    return awards;
  }

  private Bytes receipts(KeyPair signer, List<Part> awards) {
    Usage usage = new Usage(Duration.ofMillis(1), PAYLOAD.size(), PAYLOAD.size());
    return ReceiptCodec.seal(
        signer,
        fixture.network.host().peerId(),
        awards.stream()
            .map(OutgoingAttemptsTest::awardOf)
            .map(
                it ->
                    new ReceiptCodec.Statement(
                        it.attempt(),
                        JobSamples.keyedDigest(it.digestKey(), PAYLOAD.bytes()),
                        usage))
            .toList());
  }

  private static WorkMessage.Award awardOf(Part part) {
    return (WorkMessage.Award) part.message();
  }

  private void sendResults(List<Part> awards, Bytes receipts) throws IOException {
    shared.send(
        each(awards, new WorkMessage.Result(PAYLOAD.mediaType(), PAYLOAD.size(), 0, Duration.ZERO)),
        receipts);
    for (int i = 0; i < awards.size(); i++) {
      shared.write(PAYLOAD.bytes());
    }
  }

  private static List<Part> each(List<Part> awards, WorkMessage message) {
    return awards.stream().map(award -> new Part(award.channel(), message)).toList();
  }
}
