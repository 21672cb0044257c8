package io.grapevine.network;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.monitoring.JobTracing;
import io.grapevine.files.FileFolder;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Usage;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.wire.WorkMessage;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.SignedReceipts;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** The requester's end of work streams, and a worker whose messages a test writes by hand. */
final class OutgoingFixture implements AutoCloseable {
  static final Content PAYLOAD = Content.of("text/plain", "payload".getBytes(US_ASCII));
  static final Duration PATIENT = Duration.ofSeconds(10);

  /** How long the worker holds a slot for the next award. */
  static final Duration SLOT_TIME = Duration.ofSeconds(10);

  /** The lease of the next awards. A short one adds heartbeats to the events. */
  Duration lease = Duration.ofHours(1);

  final RecordedEvents events = new RecordedEvents();
  final PeerNetwork network = Networks.OWN.start();
  final RawPeer worker;
  final FileFolder folder;
  final OutgoingAttempts attempts;

  /** The requester takes a permit before it opens a stream. */
  final Semaphore dials = new Semaphore(1_000);

  /** The streams that were opened to the worker and not taken yet. */
  final BlockingQueue<RawWorkStream> opened = new LinkedBlockingQueue<>();

  private final CountDownLatch isOver = new CountDownLatch(1);

  OutgoingFixture() throws IOException {
    this(new RawPeer(), Networks.config());
  }

  OutgoingFixture(RawPeer worker, NetworkConfig config) throws IOException {
    this.worker = worker;
    folder = config.folder();
    var context =
        new NetworkContext(network, config, events, NetworkObserver.NONE, JobTracing.NONE);
    attempts = new OutgoingAttempts(context, new FileServer(context), this::open);
    attempts.files.start();
    worker.serve(Topics.WORK_PROTOCOL, this::serve);
    network.host().connect(worker.id(), worker.host.addresses(), PATIENT);
  }

  private WorkLink open(PeerId peer, Duration limit) throws IOException {
    dials.acquireUninterruptibly();
    return new WorkLink.Remote(network.host().open(peer, List.of(Topics.WORK_PROTOCOL), limit));
  }

  private void serve(Stream stream) {
    opened.add(new RawWorkStream(stream));
    try {
      isOver.await();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** The first attempt of a job of this number. */
  static AttemptId attempt(int number) {
    return new AttemptId(JobId.at(1, 2, number), 1);
  }

  /** Awards an attempt whose payload does not wait for the confirmation. */
  void award(AttemptId attempt) {
    dial(attempt, PAYLOAD);
    sendPayload(attempt, PAYLOAD);
  }

  void sendPayload(AttemptId attempt, Content payload) {
    attempts.with(attempt, it -> it.sendPayload(payload, null));
  }

  void dial(AttemptId attempt, Content payload) {
    dial(
        attempt,
        new JobSpec(
            attempt.job(),
            ScriptedRunner.ECHO,
            payload,
            JobOptions.builder().timeout(Duration.ofSeconds(30)).maxAttempts(3).build(),
            null,
            "ada"));
  }

  void dial(AttemptId attempt, JobSpec job) {
    dial(attempt, job, worker.id());
  }

  void dial(AttemptId attempt, JobSpec job, PeerId to) {
    attempts.dial(
        new SchedulerEffect.Dial(
            job,
            attempt,
            to,
            new ReservationId(7),
            JobSamples.credential(JobSamples.peer(100)),
            0,
            PATIENT,
            Duration.ofSeconds(30),
            lease,
            false,
            1,
            false));
  }

  /** The next stream that the requester opens. */
  RawWorkStream stream() throws InterruptedException {
    RawWorkStream stream = opened.poll(10, TimeUnit.SECONDS);
    if (stream == null) {
      throw new AssertionError("no stream was opened in time");
    }
    return stream;
  }

  /** Reads an award and its payload, for which a new stream needs a heartbeat. */
  static WorkMessage.Award readAward(RawWorkStream stream) throws IOException {
    WorkMessage.Award award = (WorkMessage.Award) stream.read();
    stream.send(List.of(), Bytes.wrap(new byte[0]));
    assertThat(stream.read()).isInstanceOf(WorkMessage.Payload.class);
    return award;
  }

  /** Confirms the award and returns a result. */
  void deliver(RawWorkStream stream, WorkMessage.Award award, Content result) throws IOException {
    Digest digest = result.fingerprint().keyed(award.digestKey());
    Usage usage = new Usage(Duration.ofMillis(1), award.payloadSize(), result.size());
    var receipt =
        SignedReceipts.seal(
            worker.host.keyPair(), award.attempt(), network.host().peerId(), digest, usage);
    stream.send(new WorkMessage.Confirmation(false));
    stream.sendResult(result, receipt.envelope(), SLOT_TIME);
  }

  /** Waits for the confirmation and the result of an attempt. */
  Content result(AttemptId attempt) throws InterruptedException {
    AttemptEvent event = events.nextOfAttempt();
    while (!(event instanceof AttemptEvent.ResultReceived received)) {
      boolean isExpected =
          event instanceof AttemptEvent.AwardConfirmed
              || event instanceof AttemptEvent.HeartbeatReceived
              || event.equals(new AttemptEvent.ResultAnnounced(attempt, true));
      if (!isExpected) {
        throw new AssertionError("no result but " + event);
      }
      event = events.nextOfAttempt();
    }
    if (!received.attempt().equals(attempt)) {
      throw new AssertionError("the result is for " + received.attempt());
    }
    return received.result();
  }

  @Override
  public void close() {
    isOver.countDown();
    attempts.close(System.nanoTime());
    network.close();
    worker.close();
  }
}
