package io.grapevine.network;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Priority;
import io.grapevine.job.Receipt;
import io.grapevine.job.Usage;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.job.message.Offer;
import io.grapevine.job.message.Sample;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.identity.SignedEnvelope;
import io.grapevine.libp2p.multiformats.UnsignedVarint;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.wire.BidMessage;
import io.grapevine.network.wire.OfferCodec;
import io.grapevine.network.wire.OutcomeCodec;
import io.grapevine.network.wire.ReceiptCodec;
import io.grapevine.network.wire.WorkMessage;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.SignedReceipts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A requester and a worker that behave, and one on the own stack that does not; the job is done all
 * the same.
 */
abstract class HostilePeersContract {
  private static final Duration LIMIT = Duration.ofSeconds(10);
  private static final long FOUR_GIB = 4L << 30;
  private static final Content PAYLOAD =
      Content.of("text/plain", "payload".getBytes(StandardCharsets.US_ASCII));

  private final CountDownLatch mayFinish = new CountDownLatch(1);
  private final CountDownLatch hasStarted = new CountDownLatch(1);
  private final TestPeer requester;
  private final TestPeer worker;
  private final RawPeer hostile = new RawPeer();

  HostilePeersContract(Networks networks) throws IOException {
    requester = TestPeer.requester(networks);
    worker = TestPeer.worker(networks, this::work);
  }

  @BeforeEach
  void connect() throws IOException {
    worker.connect(requester);
  }

  @AfterEach
  void stop() {
    mayFinish.countDown();
    hostile.close();
    requester.close();
    worker.close();
  }

  @Test
  void frameOfFourGibibytesEndsOnlyItsStream() throws Exception {
    meet();
    for (String protocol : new String[] {Topics.BID_PROTOCOL, Topics.WORK_PROTOCOL}) {
      try (Stream stream = hostile.open(worker.id(), protocol)) {
        stream.output().write(UnsignedVarint.encode(FOUR_GIB));
        stream.output().flush();
        await().atMost(LIMIT).until(() -> worker.complaints.contains(protocol));
      }
    }
    jobIsDone();
  }

  @Test
  void randomBytesEndOnlyTheirStream() throws Exception {
    meet();
    for (TestPeer victim : new TestPeer[] {requester, worker}) {
      try (Stream stream = hostile.open(victim.id(), Topics.BID_PROTOCOL)) {
        stream.output().write(new byte[] {3, (byte) 0xff, (byte) 0xff, (byte) 0xff});
        stream.output().flush();
        await().atMost(LIMIT).until(() -> victim.complaints.contains(Topics.BID_PROTOCOL));
      }
    }
    jobIsDone();
  }

  @Test
  void awardWithAPayloadOfFourGibibytesIsDeclined() throws Exception {
    meet();
    AttemptId attempt = new AttemptId(JobId.at(1, 2, 3), 1);
    try (RawWorkStream stream =
        new RawWorkStream(hostile.open(worker.id(), Topics.WORK_PROTOCOL))) {
      stream.send(hostile.award(attempt, RawPeer.NEVER_BID, FOUR_GIB, PAYLOAD));
      assertThat(stream.read())
          .isInstanceOfSatisfying(
              WorkMessage.Decline.class,
              decline -> assertThat(decline.reason()).isEqualTo(DeclineReason.NO_BID));
    }
    jobIsDone();
  }

  @Test
  void awardWithoutABidIsDeclined() throws Exception {
    meet();
    AttemptId attempt = new AttemptId(JobId.at(1, 2, 3), 1);
    try (RawWorkStream stream =
        new RawWorkStream(hostile.open(worker.id(), Topics.WORK_PROTOCOL))) {
      stream.send(hostile.award(attempt, RawPeer.NEVER_BID, PAYLOAD.size(), PAYLOAD));
      assertThat(stream.read())
          .isInstanceOfSatisfying(
              WorkMessage.Decline.class,
              decline -> assertThat(decline.reason()).isEqualTo(DeclineReason.NO_BID));
    }
  }

  @Test
  void declineArrivesThoughThePayloadFollowedTheAward() throws Exception {
    meet();
    Content largest =
        Content.of("text/plain", new byte[SchedulerEffect.SendPayload.MAX_EARLY_SIZE]);
    for (int number = 1; number <= 20; number++) {
      AttemptId attempt = new AttemptId(JobId.at(1, 2, 3), number);
      try (RawWorkStream stream =
          new RawWorkStream(hostile.open(worker.id(), Topics.WORK_PROTOCOL))) {
        stream.send(hostile.award(attempt, RawPeer.NEVER_BID, largest.size(), largest));
        stream.sendPayload(largest);
        assertThat(stream.read())
            .isInstanceOfSatisfying(
                WorkMessage.Decline.class,
                decline -> assertThat(decline.reason()).isEqualTo(DeclineReason.NO_BID));
      }
    }
    assertThat(worker.complaints).isEmpty();
  }

  @Test
  void largePayloadWithoutAnAwardEndsItsStream() throws Exception {
    meet();
    try (RawWorkStream stream =
        new RawWorkStream(hostile.open(worker.id(), Topics.WORK_PROTOCOL))) {
      stream.send(new WorkMessage.Payload("text/plain", FOUR_GIB, 0, null));
      assertThatThrownBy(stream::read).isInstanceOf(IOException.class);
    }
    jobIsDone();
  }

  @Test
  void forgedOutcomeIsDropped() throws Exception {
    meet();
    Outcome boast = refusal(JobId.at(9, 9, 9), requester.id());
    byte[] forged = signedByHostile(boast);
    // The requester alone would drop it, and pass nothing on.
    await().atMost(LIMIT).until(() -> hostile.pubSub.subscribers(Topics.OUTCOMES).size() == 2);
    await().atMost(LIMIT).until(() -> hostile.pubSub.publish(Topics.OUTCOMES, forged) > 0);
    await().atMost(LIMIT).until(() -> worker.complaints.contains(Topics.OUTCOMES));
    jobIsDone();
    await().atMost(LIMIT).until(() -> !worker.outcomes().isEmpty());
    assertThat(worker.outcomes()).extracting(Outcome::job).doesNotContain(boast.job());
  }

  @Test
  void offerInTheNameOfAnotherPeerIsDropped() throws Exception {
    meet();
    hostile.collectBids();
    String topic = Topics.offers(ScriptedRunner.ECHO);
    byte[] forged = OfferCodec.encode(offer(requester.id()), new byte[0]);
    await().atMost(LIMIT).until(() -> hostile.pubSub.publish(topic, forged) > 0);
    await().atMost(LIMIT).until(() -> worker.complaints.contains(topic));
    assertThat(worker.coordination.snapshot().reserved()).isZero();
    jobIsDone();
  }

  @Test
  void jobGoesToTheNextWorkerIfAResultDoesNotFitItsReceipt() throws Exception {
    hostile.serve(Topics.WORK_PROTOCOL, stream -> answerAwards(stream, this::cheat));
    hostile.bidForEverything();
    hostile.host.connect(requester.id(), requester.network.host().addresses(), LIMIT);
    mayFinish.countDown();
    await()
        .atMost(LIMIT)
        .until(
            () ->
                requester.network.gossip().subscribers(Topics.offers(ScriptedRunner.ECHO)).size()
                    == 2);
    Job job = untilTheHostileOneIsTried();
    assertThat(job.status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(job.worker()).isEqualTo(worker.id());
    assertThat(job.attempts())
        .extracting(Job.Attempt::end)
        .startsWith(AttemptEnd.INVALID_RESULT)
        .endsWith(AttemptEnd.SUCCEEDED);
  }

  @Test
  void jobGoesToTheNextWorkerIfAResultComesBeforeTheConfirmation() throws Exception {
    hostile.serve(Topics.WORK_PROTOCOL, stream -> answerAwards(stream, (raw, _) -> rush(raw)));
    hostile.bidForEverything();
    hostile.host.connect(requester.id(), requester.network.host().addresses(), LIMIT);
    mayFinish.countDown();
    await()
        .atMost(LIMIT)
        .until(
            () ->
                requester.network.gossip().subscribers(Topics.offers(ScriptedRunner.ECHO)).size()
                    == 2);
    Job job = untilTheHostileOneIsTried();
    assertThat(job.status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(job.worker()).isEqualTo(worker.id());
    assertThat(job.attempts())
        .extracting(Job.Attempt::end)
        .startsWith(AttemptEnd.DIAL_FAILED)
        .endsWith(AttemptEnd.SUCCEEDED);
    assertThat(requester.complaints).contains(Topics.WORK_PROTOCOL);
  }

  @Test
  void resultIsKeptForARequesterThatWasLostMeanwhile() throws Exception {
    meet();
    hostile.collectBids();
    byte[] message = OfferCodec.encode(offer(hostile.id()), hostile.host.signedRecord().encoded());
    await()
        .atMost(LIMIT)
        .until(() -> hostile.pubSub.publish(Topics.offers(ScriptedRunner.ECHO), message) > 0);
    BidMessage.Placed placed = (BidMessage.Placed) hostile.bid();
    AttemptId attempt = new AttemptId(JobId.at(7, 7, 7), 1);
    WorkMessage.Award award =
        hostile.award(attempt, placed.bid().reservation(), PAYLOAD.size(), PAYLOAD);
    RawWorkStream first = new RawWorkStream(hostile.open(worker.id(), Topics.WORK_PROTOCOL));
    first.send(award);
    assertThat(first.read()).isEqualTo(new WorkMessage.Confirmation(false));
    first.sendPayload(PAYLOAD);
    hasStarted.await();
    first.reset();
    mayFinish.countDown();
    await().atMost(LIMIT).until(() -> worker.coordination.snapshot().running() == 0);

    RawWorkStream second = new RawWorkStream(hostile.open(worker.id(), Topics.WORK_PROTOCOL));
    second.send(award);
    assertThat(second.read()).isEqualTo(new WorkMessage.Confirmation(true));
    assertThat(second.read()).isInstanceOf(WorkMessage.Result.class);
    assertThat(second.contents).containsExactly(PAYLOAD.bytes());
    Receipt receipt =
        requireNonNull(
            ReceiptCodec.open(second.receipts.getFirst().array()).get(award.attempt().job()));
    assertThat(receipt.worker()).isEqualTo(worker.id());
    assertThat(receipt.result())
        .isEqualTo(JobSamples.keyedDigest(award.digestKey(), PAYLOAD.bytes()));
    second.send(new WorkMessage.Acknowledgement());
    second.close();
  }

  @Test
  void gossipRevealsNoDigestOfAPayloadOrResult() throws Exception {
    List<byte[]> heard = new CopyOnWriteArrayList<>();
    for (String topic : List.of(Topics.offers(ScriptedRunner.ECHO), Topics.OUTCOMES)) {
      hostile.pubSub.subscribe(topic, (_, message) -> () -> heard.add(message));
    }
    meet();
    mayFinish.countDown();
    Digest guess = Digest.of("{\"pin\":\"004711\"}".getBytes(StandardCharsets.UTF_8));
    await()
        .atMost(LIMIT)
        .untilAsserted(
            () -> {
              requester.echo("{\"pin\":\"004711\"}");
              assertThat(heard).hasSizeGreaterThan(4);
            });
    assertThat(heard)
        .allSatisfy(
            message -> assertThat(HexFormat.of().formatHex(message)).doesNotContain(guess.hex()));
  }

  private Content work(Content payload) throws InterruptedException {
    hasStarted.countDown();
    mayFinish.await();
    return payload;
  }

  private void meet() throws IOException {
    hostile.host.connect(requester.id(), requester.network.host().addresses(), LIMIT);
    hostile.host.connect(worker.id(), worker.network.host().addresses(), LIMIT);
  }

  private void jobIsDone() throws InterruptedException {
    mayFinish.countDown();
    assertThat(requester.echo("hello").status()).isEqualTo(JobStatus.SUCCEEDED);
  }

  /** The first job may go to the honest worker, if its bid comes first. */
  private Job untilTheHostileOneIsTried() throws InterruptedException {
    for (int i = 0; i < 50; i++) {
      Job job = requester.echo("try " + i);
      if (job.attempts().size() > 1) {
        return job;
      }
    }
    throw new AssertionError("the hostile worker never got a job");
  }

  private interface Answer {
    void send(RawWorkStream stream, WorkMessage.Award award) throws IOException;
  }

  private static void answerAwards(Stream accepted, Answer answer) throws IOException {
    RawWorkStream stream = new RawWorkStream(accepted);
    accepted.readTimeout(Duration.ofMinutes(1));
    while (true) {
      if (stream.read() instanceof WorkMessage.Award award) {
        answer.send(stream, award);
      }
    }
  }

  /** Delivers without a word about the award. */
  private static void rush(RawWorkStream stream) throws IOException {
    stream.send(new WorkMessage.Result("text/plain", 0, 0, Duration.ZERO));
  }

  /** Takes the job and delivers something else than what its receipt says. */
  private void cheat(RawWorkStream stream, WorkMessage.Award award) throws IOException {
    stream.send(new WorkMessage.Confirmation(false));
    WorkMessage.Payload payload = (WorkMessage.Payload) stream.read();

    Receipt receipt =
        SignedReceipts.seal(
            hostile.host.keyPair(),
            award.attempt(),
            requester.id(),
            JobSamples.keyedDigest(award.digestKey(), Bytes.wrap(new byte[] {1})),
            new Usage(Duration.ZERO, payload.size(), 1));
    stream.sendResult(Content.of("text/plain", new byte[] {2}), receipt.envelope());
  }

  private static Offer offer(PeerId author) {
    return new Offer(
        1, ScriptedRunner.ECHO, author, 1, Priority.NORMAL, Sample.ALL, List.of(), Set.of());
  }

  private static Outcome refusal(JobId job, PeerId requester) {
    return new Outcome(
        job,
        ScriptedRunner.ECHO,
        JobStatus.REFUSED,
        requester,
        null,
        0,
        Failure.permanent(FailureCode.NO_WORKERS, "no worker answered"),
        null);
  }

  /** The same statement in an envelope that the hostile peer signed. */
  private byte[] signedByHostile(Outcome outcome) {
    byte[] type = "/grapevine/1/outcome".getBytes(StandardCharsets.US_ASCII);
    byte[] statement = OutcomeCodec.encode(outcome).toByteArray();
    return SignedEnvelope.seal(hostile.host.keyPair(), OutcomeCodec.DOMAIN, type, statement)
        .encoded();
  }
}
