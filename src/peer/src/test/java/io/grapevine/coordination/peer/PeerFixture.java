package io.grapevine.coordination.peer;

import static io.grapevine.testing.JobSamples.reservation;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.CoordinationConfig;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.coordination.directory.WorkCatalog;
import io.grapevine.coordination.directory.WorkTypeDescription;
import io.grapevine.coordination.machine.LoadProbe;
import io.grapevine.coordination.store.InMemoryJobStore;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.Receipt;
import io.grapevine.job.Usage;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.Bid;
import io.grapevine.job.message.Offer;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Load;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.scheduler.queue.JobQueueLimits;
import io.grapevine.testing.CoordinationSamples;
import io.grapevine.testing.PeerSettings;
import io.grapevine.testing.Randomised;
import io.grapevine.testing.Settings;
import io.grapevine.testing.TestComponents;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/** A real peer between a fake network and a fake runner. */
final class PeerFixture implements AutoCloseable {
  private static final Duration SLOT_FOR = Duration.ofSeconds(3);
  private static final Duration DIAL_TIMEOUT = PeerSettings.coordination().dialTimeout();

  /** A bid must still hold when the test answers it, also after a pause of this process. */
  private static final Duration RESERVATION = Duration.ofMinutes(1);

  final FakeNetwork network;
  final FakeRunner runner = new FakeRunner();
  final PeerCoordination peer;
  private int bids;

  /** A peer that does not wait for its jobs when it stops. */
  PeerFixture() {
    this(Duration.ZERO);
  }

  PeerFixture(Duration drainLimit) {
    this(bounds(1_000, drainLimit), setup -> setup);
  }

  PeerFixture(CoordinationConfig bounds, UnaryOperator<TestComponents> change) {
    this(new FakeNetwork(), bounds, change);
  }

  PeerFixture(
      FakeNetwork network, CoordinationConfig bounds, UnaryOperator<TestComponents> change) {
    this.network = network;
    TestComponents setup =
        new TestComponents(network, new InMemoryJobStore(), new NoCatalog())
            .worker(
                Settings.worker(Map.of(CoordinationSamples.ECHO, 2))
                    .reservation(RESERVATION)
                    .maxResultsDisk(1_000)
                    .config(),
                runner)
            .bounds(bounds)
            .probe(() -> new LoadProbe.Sample(0.5, 0.5))
            .random(Randomised.ofSeed(1));
    peer = PeerCoordination.start(change.apply(setup).build());
  }

  static CoordinationConfig bounds(int maxActiveJobs, Duration drainLimit) {
    return bounds(maxActiveJobs, PeerSettings.coordination().mailboxCapacity(), drainLimit);
  }

  static CoordinationConfig bounds(int maxActiveJobs, int mailboxCapacity, Duration drainLimit) {
    return bounds(maxActiveJobs, mailboxCapacity, DIAL_TIMEOUT, drainLimit);
  }

  private static CoordinationConfig bounds(
      int maxActiveJobs, int mailboxCapacity, Duration dialTimeout, Duration drainLimit) {
    CoordinationConfig d = PeerSettings.coordination();
    JobQueueLimits q = d.queue();
    return new CoordinationConfig(
        d.maxAttempts(),
        d.policy(),
        dialTimeout,
        d.lease(),
        new JobQueueLimits(maxActiveJobs, q.maxActiveBytes(), q.maxWaiting(), q.maxWaitingBytes()),
        d.limits(),
        mailboxCapacity,
        drainLimit);
  }

  static CoordinationConfig withDialTimeout(Duration timeout) {
    return bounds(1_000, 1_000, timeout, Duration.ZERO);
  }

  Job submit(String text) {
    return submit(CoordinationSamples.request(text));
  }

  Job submit(JobRequest request) {
    Submission answer = peer.submit(request);
    if (answer instanceof Submission.Accepted accepted) {
      return accepted.job();
    }
    throw new AssertionError("not accepted: " + answer);
  }

  /** Waits for an offer, and lets one worker grant one slot. */
  void bidFrom(PeerId worker) {
    long offer = network.sent(Offer.class).id();
    Bid bid =
        new Bid(
            offer,
            worker,
            reservation(++bids),
            1,
            null,
            SLOT_FOR,
            1 << 20,
            new Load(0, 1, 4, 0, 0),
            null,
            Attributes.NONE,
            null);
    tell(new SchedulerEvent.OfferPublished(offer, 1, 1));
    tell(new SchedulerEvent.BidReceived(bid));
  }

  /** Lets one worker bid, and waits until it is dialled for the job. */
  SchedulerEffect.Dial awardTo(PeerId worker, Job job) {
    bidFrom(worker);
    return dialled(worker, job);
  }

  /** Waits until the worker is dialled for the job. */
  SchedulerEffect.Dial dialled(PeerId worker, Job job) {
    return network.sent(
        SchedulerEffect.Dial.class,
        dial -> dial.attempt().job().equals(job.id()) && dial.worker().equals(worker));
  }

  void tell(SchedulerEvent event) {
    assertThat(network.events().schedulerEvent(event)).isTrue();
  }

  /** Lets the worker of an attempt deliver, and hold the slot for the next award. */
  void deliver(SchedulerEffect.Dial dial, Content result) {
    deliver(dial, result, SLOT_FOR);
  }

  void deliver(SchedulerEffect.Dial dial, Content result, Duration slotFor) {
    AttemptId attempt = dial.attempt();
    Receipt receipt =
        new Receipt(
            attempt,
            network.self(),
            dial.worker(),
            result.digest(),
            new Usage(Duration.ofMillis(1), 5, result.size()),
            Bytes.wrap(new byte[] {3}));
    tell(new AttemptEvent.ResultReceived(attempt, result, receipt, slotFor));
  }

  @Override
  public void close() {
    peer.close();
  }

  /** Knows no types and lets every payload pass, except one. */
  private static final class NoCatalog implements WorkCatalog {
    @Override
    public List<WorkTypeDescription> all() {
      return List.of();
    }

    @Override
    public List<PayloadError> check(WorkType type, Content payload) {
      return payload.equals(CoordinationSamples.content("unsound"))
          ? List.of(new PayloadError("/text", "is unsound"))
          : List.of();
    }
  }
}
