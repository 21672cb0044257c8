package io.grapevine.coordination.peer;

import static io.grapevine.testing.CoordinationSamples.content;
import static io.grapevine.testing.CoordinationSamples.job;
import static io.grapevine.testing.CoordinationSamples.peer;
import static io.grapevine.testing.CoordinationSamples.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.coordination.monitoring.CoordinationListener;
import io.grapevine.coordination.store.InMemoryJobStore;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.job.AttemptEnd;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.WaitReason;
import io.grapevine.job.message.Offer;
import io.grapevine.ledger.OutcomeQuery;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.testing.CoordinationSamples;
import io.grapevine.testing.Intakes;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
class PeerCoordinationRequesterTest {
  private static final Duration LIMIT = Duration.ofSeconds(5);
  private static final Content RESULT = content("result");

  private PeerFixture bench = new PeerFixture();

  @AfterEach
  void stop() {
    bench.close();
  }

  @Test
  void jobEndsWithItsOutcome() throws InterruptedException {
    Job job = bench.submit("hello");
    SchedulerEffect.Dial dial = bench.awardTo(peer(1), job);
    bench.tell(new AttemptEvent.AwardConfirmed(dial.attempt()));
    assertThat(bench.network.sent(SchedulerEffect.SendPayload.class).payload())
        .isEqualTo(content("hello"));
    deliver(dial);
    Job over = bench.peer.await(job.id(), LIMIT).orElseThrow();
    assertThat(over.status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(over.worker()).isEqualTo(peer(1));
    assertThat(bench.peer.store().result(job.id())).contains(RESULT);
    bench.network.sent(SchedulerEffect.AcknowledgeResult.class);
    assertThat(bench.network.sent(Outcome.class).status()).isEqualTo(JobStatus.SUCCEEDED);
    await()
        .atMost(LIMIT)
        .untilAsserted(
            () ->
                assertThat(
                        bench.peer.ledger().page(new OutcomeQuery(Long.MAX_VALUE, 10)).outcomes())
                    .hasSize(1));
    awaitNoActiveJobs();
  }

  @Test
  void resultIsAcknowledgedOnlyWhenItIsInTheStore() {
    Job job = bench.submit("hello");
    AtomicBoolean early = new AtomicBoolean();
    bench.network.onSend(
        sending -> {
          if (sending instanceof SchedulerEffect.AcknowledgeResult
              && bench.peer.store().result(job.id()).isEmpty()) {
            early.set(true);
          }
        });
    SchedulerEffect.Dial dial = bench.awardTo(peer(1), job);
    bench.tell(new AttemptEvent.AwardConfirmed(dial.attempt()));
    deliver(dial);
    bench.network.sent(SchedulerEffect.AcknowledgeResult.class);
    assertThat(early).isFalse();
  }

  @Test
  void cancelledJobEndsAtItsWorkerToo() throws InterruptedException {
    Job job = bench.submit("hello");
    bench.awardTo(peer(1), job);
    assertThat(bench.peer.cancel(job.id(), "changed my mind").orElseThrow().tooLate()).isFalse();
    assertThat(bench.peer.await(job.id(), LIMIT).orElseThrow().status())
        .isEqualTo(JobStatus.CANCELLED);
    assertThat(bench.network.sent(SchedulerEffect.AbandonAttempt.class).reason())
        .isEqualTo(AttemptEnd.CANCELLED);
    assertThat(bench.peer.cancel(job.id(), "again").orElseThrow().tooLate()).isTrue();
    assertThat(bench.peer.cancel(job(99), "unknown")).isEmpty();
  }

  @Test
  void lateBidForACancelledJobIsUsedForTheNextJob() throws InterruptedException {
    Job job = bench.submit("hello");
    bench.network.sent(Offer.class);
    bench.peer.cancel(job.id(), "");
    bench.peer.await(job.id(), LIMIT);
    bench.bidFrom(peer(7));
    Job next = bench.submit("next");
    assertThat(bench.network.sent(SchedulerEffect.Dial.class).attempt().job()).isEqualTo(next.id());
  }

  @Test
  void waitReasonIsKnownUntilTheJobHasAWorker() {
    Job job = bench.submit("hello");
    bench.network.sent(Offer.class);
    assertThat(bench.peer.waitReason(job.id()))
        .map(WaitReason::cause)
        .contains(WaitReason.Cause.NO_WORKER);
    bench.awardTo(peer(1), job);
    assertThat(bench.peer.waitReason(job.id())).isEmpty();
  }

  @Test
  void invalidPayloadIsRefusedWithoutAnOffer() {
    assertThat(bench.peer.submit(request("unsound")))
        .isEqualTo(new Submission.InvalidPayload(List.of(new PayloadError("/text", "is unsound"))));
    assertThat(bench.network.all()).noneMatch(Offer.class::isInstance);
  }

  @Test
  void watchGetsTheRestOfTheHistory() throws InterruptedException {
    List<JobEvent> heard = Collections.synchronizedList(new ArrayList<>());
    Job job = bench.submit("hello");
    CoordinationService.Watch watch = bench.peer.watch(job.id(), heard::add);
    bench.peer.cancel(job.id(), "");
    bench.peer.await(job.id(), LIMIT);
    await().atMost(LIMIT).until(() -> !heard.isEmpty() && isEnd(heard.getLast()));
    watch.close();
    watch.close();
    assertThat(heard).last().isInstanceOf(JobEvent.Concluded.class);
    assertThat(bench.peer.store().history(job.id())).endsWith(heard.getLast());
    assertThat(bench.peer.snapshot().watches()).isZero();
  }

  @Test
  void awaitEndsAtItsLimit() throws InterruptedException {
    Job job = bench.submit("hello");
    assertThat(bench.peer.await(job.id(), Duration.ofMillis(5)).orElseThrow().status())
        .isIn(JobStatus.QUEUED, JobStatus.SOLICITING);
    assertThat(bench.peer.await(job(99), LIMIT)).isEmpty();
  }

  @Test
  void awaitNoticesAnOutcomeThatAnotherPeerWroteToTheSameStore() throws Exception {
    JobStore shared = new InMemoryJobStore();
    bench.close();
    bench = new PeerFixture(PeerFixture.bounds(1, Duration.ZERO), setup -> setup.store(shared));
    Intakes.admit(shared, CoordinationSamples.submitted(7), null, null).join();
    FutureTask<Optional<Job>> waiting =
        new FutureTask<>(() -> bench.peer.await(job(7), Duration.ofHours(1)));
    Thread thread = Thread.ofPlatform().daemon().start(waiting);
    await().atMost(LIMIT).until(() -> thread.getState() == Thread.State.TIMED_WAITING);

    shared
        .append(CoordinationSamples.concluded(CoordinationSamples.refused(job(7), peer(1))), null)
        .join();

    assertThat(waiting.get(30, TimeUnit.SECONDS).map(Job::status)).contains(JobStatus.REFUSED);
  }

  @Test
  void requesterUsesTheFilesOfAnAwardedJobUntilItsOutcomeIsStored() throws InterruptedException {
    Job job = bench.submit("hello");
    bench.bidFrom(JobSamples.peer(1));
    bench.network.sent(SchedulerEffect.Dial.class);
    assertThat(bench.peer.usesFilesOf(job.id())).isTrue();

    bench.peer.cancel(job.id(), "enough");
    bench.peer.await(job.id(), LIMIT);

    assertThat(bench.peer.usesFilesOf(job.id())).isFalse();
  }

  @Test
  void failedEffectEndsItsOwnJobOnly() throws InterruptedException {
    Job job = bench.submit("hello");
    bench.network.onSend(
        sending -> {
          if (sending instanceof SchedulerEffect.Dial) {
            throw new IllegalStateException("broken on purpose");
          }
        });
    bench.bidFrom(peer(1));
    Job over = bench.peer.await(job.id(), LIMIT).orElseThrow();
    assertThat(over.status()).isEqualTo(JobStatus.FAILED);
    assertThat(bench.network.sent(Outcome.class).failure())
        .extracting(Failure::code)
        .isEqualTo(FailureCode.INTERNAL);
    awaitNoActiveJobs();

    bench.network.onSend(sending -> {});
    Job next = bench.submit("next");
    bench.awardTo(peer(1), next);
  }

  @Test
  void repeatedRequestIsRecognisedAndMakesNoSecondJob() {
    try (PeerFixture small =
        new PeerFixture(PeerFixture.bounds(1, Duration.ZERO), setup -> setup)) {
      Submission first = small.peer.submit(request("hello", "key"));
      assertThat(first).isInstanceOf(Submission.Accepted.class);
      assertThat(small.peer.submit(request("hello", "key")))
          .isInstanceOf(Submission.Repeated.class);
      assertThat(small.peer.submit(request("other", "key")))
          .isInstanceOf(Submission.KeyConflict.class);
      small.bidFrom(peer(1));
      await().atMost(LIMIT).until(() -> small.peer.snapshot().activeJobs() == 1);
    }
  }

  @Test
  void peerThatOnlyWorksAcceptsNoJobs() {
    try (PeerFixture worker =
        new PeerFixture(PeerFixture.bounds(0, Duration.ZERO), setup -> setup)) {
      assertThat(worker.peer.submit(request("x"))).isInstanceOf(Submission.NotAccepting.class);
    }
  }

  @Test
  void stopWaitsForRunningJobs() throws InterruptedException {
    bench.close();
    bench = new PeerFixture(Duration.ofMinutes(1));
    Job job = bench.submit("hello");
    SchedulerEffect.Dial dial = bench.awardTo(peer(1), job);
    bench.tell(new AttemptEvent.AwardConfirmed(dial.attempt()));
    CountDownLatch closed = new CountDownLatch(1);
    Thread.startVirtualThread(
        () -> {
          bench.close();
          closed.countDown();
        });
    bench.network.sent(SchedulerEffect.SendPayload.class);
    await()
        .atMost(LIMIT)
        .until(
            () -> {
              Submission late = bench.peer.submit(request("late"));
              if (late instanceof Submission.Accepted(Job early)) {
                // It came before the stop, which would wait for it.
                bench.peer.cancel(early.id(), "");
              }
              return late instanceof Submission.NotAccepting;
            });
    assertThat(closed.getCount()).isEqualTo(1);
    deliver(dial);
    assertThat(closed.await(5, TimeUnit.SECONDS)).isTrue();
    assertThat(bench.peer.store().find(job.id()).orElseThrow().status())
        .isEqualTo(JobStatus.SUCCEEDED);
    assertThat(bench.network.all()).last().isInstanceOf(FakeNetwork.Closed.class);
  }

  @Test
  void exceptionsOfAListenerAreCountedAndHarmless() throws InterruptedException {
    CoordinationListener throwing =
        new CoordinationListener() {
          @Override
          public void jobEvent(JobEvent event) {
            throw new IllegalStateException("broken on purpose");
          }
        };
    try (PeerFixture watched =
        new PeerFixture(PeerFixture.bounds(10, Duration.ZERO), setup -> setup.listener(throwing))) {
      Job job = watched.submit("hello");
      watched.peer.cancel(job.id(), "");
      assertThat(watched.peer.await(job.id(), LIMIT).orElseThrow().status())
          .isEqualTo(JobStatus.CANCELLED);
      await().atMost(LIMIT).until(() -> watched.peer.snapshot().listenerFailures() > 0);
    }
  }

  private static boolean isEnd(JobEvent event) {
    return event instanceof JobEvent.Concluded;
  }

  private void awaitNoActiveJobs() {
    await().atMost(LIMIT).until(() -> bench.peer.snapshot().activeJobs() == 0);
  }

  private void deliver(SchedulerEffect.Dial dial) {
    bench.deliver(dial, RESULT);
  }
}
