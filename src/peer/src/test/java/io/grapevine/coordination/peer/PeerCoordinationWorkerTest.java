package io.grapevine.coordination.peer;

import static io.grapevine.testing.CoordinationSamples.ECHO;
import static io.grapevine.testing.CoordinationSamples.content;
import static io.grapevine.testing.CoordinationSamples.job;
import static io.grapevine.testing.CoordinationSamples.peer;
import static io.grapevine.testing.JobSamples.reservation;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.NetworkEvents;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.directory.KnownPeer;
import io.grapevine.coordination.monitoring.CoordinationListener;
import io.grapevine.coordination.monitoring.CoordinationListener.Dropped;
import io.grapevine.coordination.store.InMemoryJobStore;
import io.grapevine.coordination.store.ResultStore;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Priority;
import io.grapevine.job.Receipt;
import io.grapevine.job.Usage;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.message.Bid;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.job.message.Offer;
import io.grapevine.job.message.Sample;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Load;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.storage.backend.JobStores;
import io.grapevine.storage.backend.StoredJobs;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.testing.CoordinationSamples;
import io.grapevine.testing.FakeResultStore;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.PeerSettings;
import io.grapevine.testing.Settings;
import io.grapevine.testing.TestComponents;
import io.grapevine.work.runner.HandlerCatalog;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.StoredResult;
import io.grapevine.worker.WorkerEffect;
import io.grapevine.worker.WorkerEvent;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
class PeerCoordinationWorkerTest {
  private static final PeerId REQUESTER = peer(5);
  private static final Content PAYLOAD = content("payload");
  private static final AttemptId ATTEMPT = new AttemptId(job(1), 1);

  private PeerFixture bench = new PeerFixture();

  /** As the worker knows the attempt, once it bid. */
  private Assignment first = new Assignment(REQUESTER, ATTEMPT, ReservationId.NONE);

  @AfterEach
  void stop() {
    bench.close();
  }

  @Test
  void workerBidsRunsAndDelivers() throws InterruptedException {
    bench.network.events().offerHeard(offer());
    Bid bid = bench.network.sent(Bid.class);
    assertThat(bid.load().cpu()).isEqualTo(0.5);
    first = new Assignment(REQUESTER, ATTEMPT, bid.reservation());
    tell(award(first));
    bench.network.sent(WorkerEffect.ConfirmAward.class);
    tell(new WorkerEvent.PayloadReceived(first, PAYLOAD));
    FakeRunner.Run run = bench.runner.started();
    assertThat(run.payload()).isEqualTo(PAYLOAD);
    await().untilAsserted(() -> assertThat(bench.peer.snapshot().running()).isEqualTo(1));
    run.complete(content("done"));
    assertThat(bench.network.sent(WorkerEffect.SendResult.class))
        .returns(first, WorkerEffect.SendResult::assignment)
        .returns(content("done"), WorkerEffect.SendResult::result);
    await().atMost(Duration.ofSeconds(5)).until(() -> bench.peer.snapshot().running() == 0);
  }

  @Test
  void workerUsesTheFilesOfAJobUntilItsResultIsAcknowledged() throws InterruptedException {
    FakeRunner.Run run = startRun();
    assertThat(bench.peer.usesFilesOf(ATTEMPT.job())).isTrue();
    run.complete(content("done"));
    bench.network.sent(WorkerEffect.SendResult.class);
    assertThat(bench.peer.usesFilesOf(ATTEMPT.job())).isTrue();

    tell(new WorkerEvent.ResultAcknowledged(first));

    await().atMost(Duration.ofSeconds(30)).until(() -> !bench.peer.usesFilesOf(ATTEMPT.job()));
  }

  @Test
  void cancelledRunIsStopped() throws InterruptedException {
    startRun();
    tell(new WorkerEvent.CancelReceived(first));
    assertThat(bench.runner.stopped()).isEqualTo(first);
  }

  @Test
  void unacknowledgedResultIsStored() throws Exception {
    ResultStore store = new FakeResultStore();
    bench.close();
    bench = new PeerFixture(PeerFixture.bounds(1, Duration.ZERO), setup -> setup.results(store));
    startRun().complete(content("done"));
    bench.network.sent(WorkerEffect.SendResult.class);
    bench.close();
    assertThat(store.recall().join()).hasSize(1);
  }

  @Test
  void awardThatComesRightAfterARestartFindsItsStoredResult() {
    int attempts = 8;
    ResultStore store = new FakeResultStore();
    Usage usage = new Usage(Duration.ZERO, PAYLOAD.size(), PAYLOAD.size());
    for (int i = 1; i <= attempts; i++) {
      var assignment = new Assignment(REQUESTER, new AttemptId(job(i), 1), reservation(i));
      var about =
          new StoredResult(assignment, PAYLOAD.digest(), PAYLOAD.size(), usage, Instant.now());
      store.store(about, PAYLOAD).join();
    }
    Assignment last = store.recall().join().getLast().assignment();
    FakeNetwork network = new FakeNetwork();
    network.onStart = events -> events.workerEvent(award(last));
    var config = Settings.worker(Map.of(ECHO, attempts)).maxResultsDisk(1_000).config();
    var restarted =
        new TestComponents(network, new InMemoryJobStore(), new HandlerCatalog(List.of()))
            .worker(config, new FakeRunner())
            .bounds(PeerFixture.bounds(1, Duration.ZERO))
            .results(store);

    try (var _ = PeerCoordination.start(restarted.build())) {
      assertThat(network.sent(WorkerEffect.ToRequester.class))
          .isInstanceOf(WorkerEffect.ConfirmAward.class);
    }
  }

  @Test
  void workerThatCannotReadItsStoredResultsStillRunsJobs() throws InterruptedException {
    ResultStore store = new FakeResultStore().failingToRecall();
    bench.close();
    bench = new PeerFixture(PeerFixture.bounds(1, Duration.ZERO), setup -> setup.results(store));

    startRun().complete(content("done"));

    assertThat(bench.network.sent(WorkerEffect.SendResult.class).result())
        .isEqualTo(content("done"));
  }

  @Test
  void awardWithoutABidIsDeclined() {
    tell(award(first));
    assertThat(bench.network.sent(WorkerEffect.DeclineAward.class))
        .returns(first, WorkerEffect.DeclineAward::assignment)
        .returns(DeclineReason.NO_BID, WorkerEffect.DeclineAward::reason);
  }

  @Test
  void workerThatThrowsIsReplacedAndItsRequestersGetAFailure() throws InterruptedException {
    startRun();
    bench.network.onSend(
        sending -> {
          if (sending instanceof WorkerEffect.DeclineAward) {
            throw new IllegalStateException("broken on purpose");
          }
        });
    tell(award(new Assignment(REQUESTER, new AttemptId(job(2), 1), ReservationId.NONE)));
    assertThat(bench.runner.stopped()).isEqualTo(first);
    assertThat(bench.network.sent(WorkerEffect.SendFailure.class).failure().retryable()).isTrue();
    bench.network.onSend(sending -> {});
    bench.network.events().offerHeard(offer());
    bench.network.sent(Bid.class);
  }

  @Test
  void stopWaitsForRunningAttempts() throws InterruptedException {
    bench.close();
    bench = new PeerFixture(Duration.ofMinutes(1));
    FakeRunner.Run run = startRun();
    CountDownLatch closed = new CountDownLatch(1);
    Thread.startVirtualThread(
        () -> {
          bench.close();
          closed.countDown();
        });
    // A peer that has begun to stop announces no work types.
    bench.network.sent(Announcement.class, announcement -> announcement.workTypes().isEmpty());
    assertThat(bench.peer.submit(CoordinationSamples.request("x")))
        .isInstanceOf(Submission.NotAccepting.class);
    assertThat(closed.getCount()).isEqualTo(1);
    run.complete(content("done"));
    bench.network.sent(WorkerEffect.SendResult.class);
    tell(new WorkerEvent.ResultAcknowledged(first));
    assertThat(closed.await(5, TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void stoppingPeerAwardsJobsUntilItsWorkerHasDrainedAndStoresThemToTheEnd(@TempDir Path folder)
      throws InterruptedException {
    bench.close();
    try (var database = Database.open(DatabaseConfig.of("jdbc:sqlite:" + folder.resolve("db")));
        var store =
            JobStores.open(
                database, CoordinationSamples.SELF, StoredJobs.CONFIG, InstantSource.system())) {
      bench = new PeerFixture(PeerFixture.bounds(10, Duration.ofMinutes(1)), it -> it.store(store));
      FakeRunner.Run run = startRun();
      Thread stop = Thread.startVirtualThread(bench::close);
      bench.network.sent(Announcement.class, announcement -> announcement.workTypes().isEmpty());

      Job early = bench.submit("while the worker drains");
      var dial = bench.awardTo(peer(1), early);
      bench.tell(new AttemptEvent.AwardConfirmed(dial.attempt()));
      run.complete(content("done"));
      bench.network.sent(WorkerEffect.SendResult.class);
      tell(new WorkerEvent.ResultAcknowledged(first));
      await().atMost(Duration.ofSeconds(30)).until(() -> !bench.peer.usesFilesOf(ATTEMPT.job()));

      Job late = bench.submit("while the requester drains");
      bench.deliver(dial, content("done"));
      assertThat(stop.join(Duration.ofSeconds(30))).isTrue();
      Job last = bench.submit("after the drain");

      assertThat(List.of(early, late, last))
          .map(job -> store.find(job.id()).orElseThrow().status())
          .containsExactly(JobStatus.SUCCEEDED, JobStatus.QUEUED, JobStatus.QUEUED);
    }
  }

  @Test
  void attemptThatDoesNotEndInTimeGoesBackToItsRequester() throws InterruptedException {
    startRun();
    bench.close();
    assertThat(bench.runner.stopped()).isEqualTo(first);
    assertThat(bench.network.sent(WorkerEffect.SendFailure.class).failure())
        .satisfies(
            failure -> {
              assertThat(failure.code()).isEqualTo(FailureCode.WORKER_STOPPING);
              assertThat(failure.retryable()).isTrue();
            });
    assertThat(bench.network.all()).last().isInstanceOf(FakeNetwork.Closed.class);
  }

  @Test
  void announcementHasTheWorkTypesAndTheDirectoryKnowsThisPeer() {
    Announcement announcement = bench.network.sent(Announcement.class);
    assertThat(announcement.workTypes()).containsExactly(ECHO);
    assertThat(announcement.load()).isNotNull();
    bench
        .network
        .events()
        .announcementHeard(
            JobSamples.announcement(
                peer(9), "", announcement.workTypes(), announcement.load(), "1", Attributes.NONE));
    assertThat(bench.peer.workers())
        .extracting(KnownPeer::self)
        .containsExactlyInAnyOrder(true, false);
  }

  @Test
  void listenersAreNotifiedOfBidsInBothDirections() throws InterruptedException {
    List<String> bids = new CopyOnWriteArrayList<>();
    CoordinationListener counting =
        new CoordinationListener() {
          @Override
          public void bidSent() {
            bids.add("sent");
          }

          @Override
          public void bidReceived() {
            bids.add("received");
          }
        };
    try (PeerFixture peer =
        new PeerFixture(PeerFixture.bounds(10, Duration.ZERO), setup -> setup.listener(counting))) {
      peer.network.events().offerHeard(offer());
      peer.network
          .events()
          .schedulerEvent(new SchedulerEvent.BidReceived(peer.network.sent(Bid.class)));

      await().untilAsserted(() -> assertThat(bids).containsExactly("sent", "received"));
    }
  }

  @Test
  void gossipAboveTheMailboxLimitIsDroppedAndCounted() throws InterruptedException {
    List<Dropped> dropped = new CopyOnWriteArrayList<>();
    CountDownLatch busy = new CountDownLatch(1);
    CoordinationListener counting =
        new CoordinationListener() {
          @Override
          public void eventDropped(Dropped kind) {
            dropped.add(kind);
          }
        };
    try (PeerFixture small =
        new PeerFixture(PeerFixture.bounds(10, Duration.ZERO), setup -> setup.listener(counting))) {
      small.network.onSend(sending -> awaitQuietly(busy));
      int capacity = PeerSettings.coordination().mailboxCapacity();
      for (int i = 0; i < capacity + 10; i++) {
        small.network.events().offerHeard(offer());
      }
      assertThat(dropped).contains(Dropped.GOSSIP);
      // Commands have no limit, and the probe of the StallDetector may be one of them.
      assertThat(small.peer.snapshot().waitingEvents()).isLessThanOrEqualTo(capacity + 2);
      busy.countDown();
    }
  }

  @Test
  void resultOfTheLocalWorkerIsNotDroppedByAFullMailbox() {
    try (PeerFixture small = new PeerFixture()) {
      Job job = small.submit("mail");
      var dial = small.awardTo(small.network.self(), job);
      CountDownLatch busy = new CountDownLatch(1);
      CountDownLatch blocked = new CountDownLatch(1);
      small.network.onSend(
          _ -> {
            blocked.countDown();
            awaitQuietly(busy);
          });
      NetworkEvents events = small.network.events();
      events.offerHeard(offer());
      awaitQuietly(blocked);
      while (events.schedulerEvent(new AttemptEvent.HeartbeatReceived(dial.attempt(), null))) {
        Thread.onSpinWait();
      }

      Content result = JobSamples.content("sent");
      Receipt receipt = JobSamples.receipt(dial.attempt(), dial.worker(), dial.worker(), result);
      events.localAttemptEvent(
          new AttemptEvent.ResultReceived(dial.attempt(), result, receipt, Duration.ZERO));
      busy.countDown();

      await().until(() -> small.peer.store().result(job.id()).isPresent());
    }
  }

  @Test
  void bidsDoNotChangeThePoolOfTheirWorker() {
    for (String pool : List.of("gpus", "other")) {
      Bid bid =
          new Bid(
              1,
              REQUESTER,
              JobSamples.reservation(1),
              1,
              null,
              Duration.ofSeconds(3),
              1,
              new Load(0, 1, 1, 0, 0),
              null,
              Attributes.of(Map.of("pool", pool)),
              null);
      bench.tell(new SchedulerEvent.BidReceived(bid));
    }

    assertThat(bench.peer.names().poolOf(REQUESTER)).isEqualTo("gpus");
  }

  @Test
  void workerThatBecomesUnableAfterItsBidDeclinesTheAward() {
    bench.network.events().offerHeard(offer());
    Bid bid = bench.network.sent(Bid.class);
    bench.runner.readiness = Readiness.unavailable("the disk is full");

    tell(award(new Assignment(REQUESTER, ATTEMPT, bid.reservation())));

    assertThat(bench.network.sent(WorkerEffect.DeclineAward.class).reason())
        .isEqualTo(DeclineReason.NO_CAPACITY);
  }

  @Test
  void workerThatLosesSlotsAfterItsBidDeclinesTheAward() {
    bench.network.events().offerHeard(offer());
    Bid bid = bench.network.sent(Bid.class);
    bench.runner.readiness = Readiness.READY.withSlots(1);

    tell(award(new Assignment(REQUESTER, ATTEMPT, bid.reservation())));

    assertThat(bench.network.sent(WorkerEffect.DeclineAward.class).reason())
        .isEqualTo(DeclineReason.NO_CAPACITY);
  }

  private FakeRunner.Run startRun() throws InterruptedException {
    bench.network.events().offerHeard(offer());
    Bid bid = bench.network.sent(Bid.class);
    first = new Assignment(REQUESTER, ATTEMPT, bid.reservation());
    tell(award(first));
    tell(new WorkerEvent.PayloadReceived(first, PAYLOAD));
    return bench.runner.started();
  }

  private void tell(WorkerEvent event) {
    assertThat(bench.network.events().workerEvent(event)).isTrue();
  }

  private static void awaitQuietly(CountDownLatch latch) {
    try {
      if (!latch.await(10, TimeUnit.SECONDS)) {
        throw new IllegalStateException("nobody let the loop go on");
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private static Offer offer() {
    return new Offer(1, ECHO, REQUESTER, 1, Priority.NORMAL, Sample.ALL, List.of(), Set.of());
  }

  private static WorkerEvent.AwardReceived award(Assignment assignment) {
    return new WorkerEvent.AwardReceived(
        assignment,
        ECHO,
        0,
        PAYLOAD.size(),
        PAYLOAD.digest(),
        Duration.ofSeconds(30),
        Duration.ofSeconds(5),
        null,
        false,
        1,
        Map.of(),
        false);
  }
}
