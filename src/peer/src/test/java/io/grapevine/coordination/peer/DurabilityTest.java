package io.grapevine.coordination.peer;

import static io.grapevine.testing.CoordinationSamples.content;
import static io.grapevine.testing.CoordinationSamples.peer;
import static io.grapevine.testing.CoordinationSamples.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.StoreFault;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.store.JobStore.Health;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Offer;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.testing.CoordinationSamples;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** What waits for the store, and what does not. */
@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
class DurabilityTest {
  private static final Duration LIMIT = Duration.ofSeconds(5);
  private static final Content RESULT = content("result");
  private static final Duration SHORT_DIAL_TIMEOUT = Duration.ofMillis(50);

  private final HeldStore store = new HeldStore();
  private final PeerFixture bench =
      new PeerFixture(PeerFixture.bounds(1_000, Duration.ZERO), s -> s.store(store));

  @AfterEach
  void stop() {
    store.release();
    bench.close();
  }

  @Test
  void jobIsOfferedOnlyWhenItIsDurable() throws Exception {
    Future<Submission> answer = submitInVain(request("hello"));
    assertThat(bench.network.all()).noneMatch(Offer.class::isInstance);
    store.admitting(HeldStore.Admissions.KEEP);
    Job job = ((Submission.Accepted) answer.get(5, TimeUnit.SECONDS)).job();
    bench.awardTo(peer(1), job);
    assertThat(bench.peer.store().history(job.id()))
        .hasExactlyElementsOfTypes(JobEvent.Submitted.class, JobEvent.Awarded.class);
  }

  @Test
  void workerHearsNothingOfAJobThatCannotBeStored() throws Exception {
    Future<Submission> answer = submitToAFreeSlot(request("second"));
    store.admitting(HeldStore.Admissions.FAIL);
    assertThat(answer.get(5, TimeUnit.SECONDS)).isInstanceOf(Submission.StorageUnavailable.class);
    await().atMost(LIMIT).until(() -> bench.peer.snapshot().activeJobs() == 0);
    assertAwardsSent(1);
  }

  @Test
  void jobWithAFreeSlotStartsOnlyWhenItIsDurable() {
    var _ = submitToAFreeSlot(request("second", "key"));
    assertThat(bench.peer.snapshot().activeJobs()).isOne();
    assertAwardsSent(1);
    store.admitting(HeldStore.Admissions.KEEP);
    bench.network.sent(
        SchedulerEffect.SendPayload.class, it -> it.payload().equals(content("second")));
  }

  /** Submits a job while a worker holds a slot and the store does not answer. */
  private Future<Submission> submitToAFreeSlot(JobRequest request) {
    SchedulerEffect.Dial first = bench.awardTo(peer(1), bench.submit("first"));
    bench.tell(new AttemptEvent.AwardConfirmed(first.attempt()));
    bench.network.sent(SchedulerEffect.SendPayload.class);
    bench.deliver(first, RESULT, Duration.ofMinutes(1));
    bench.network.sent(SchedulerEffect.AcknowledgeResult.class);
    return submitInVain(request);
  }

  private Future<Submission> submitInVain(JobRequest request) {
    store.admitting(HeldStore.Admissions.WAIT);
    CompletableFuture<Submission> answer = new CompletableFuture<>();
    Thread.ofVirtual().start(() -> answer.complete(bench.peer.submit(request)));
    await().atMost(LIMIT).until(store::hasWaitingAdmissions);
    // The loop answers this after all effects of the submission.
    var _ = bench.peer.usesFilesOf(CoordinationSamples.job(99));
    assertThat(answer).isNotDone();
    return answer;
  }

  @Test
  void awardAndPayloadAreSentWhenTheAwardIsDurableAndBeforeTheWorkerConfirms() {
    Job job = jobWithAHeldAward();
    store.release();
    SchedulerEffect.Dial dial = bench.dialled(peer(1), job);
    assertThat(bench.network.sent(SchedulerEffect.SendPayload.class).attempt())
        .isEqualTo(dial.attempt());
    assertThat(bench.peer.store().find(job.id()).orElseThrow().status())
        .isEqualTo(JobStatus.DIALING);
    bench.tell(new AttemptEvent.AwardConfirmed(dial.attempt()));
    bench.deliver(dial, RESULT);
    bench.network.sent(SchedulerEffect.AcknowledgeResult.class);
    assertThat(bench.network.all())
        .filteredOn(SchedulerEffect.SendPayload.class::isInstance)
        .hasSize(1);
  }

  @Test
  void awardIsNotSentIfTheJobIsCancelledBeforeItIsDurable() {
    cancelAndRelease(jobWithAHeldAward());
    assertThat(bench.network.sent(Outcome.class).status()).isEqualTo(JobStatus.CANCELLED);
    assertAwardsSent(0);
  }

  @Test
  void cancellationBlockedByAFullDiskReportsThatFaultEvenAfterRecovery() {
    store.holding(JobEvent.Concluded.class);
    Job job = bench.submit("hello");
    bench.awardTo(peer(1), job);
    store.feel(new Health(StoreFault.FULL, "full"));
    var answer =
        CompletableFuture.runAsync(
            () -> bench.peer.cancel(job.id(), ""), Thread::startVirtualThread);
    store.awaitHeld(JobEvent.Concluded.class);

    store.feel(Health.FINE);

    assertThatThrownBy(answer::join)
        .cause()
        .isInstanceOfSatisfying(
            StoreAccessException.class, it -> assertThat(it.fault()).isEqualTo(StoreFault.FULL));
  }

  @Test
  void awardThatCannotBeStoredIsNotSent() {
    jobWithAHeldAward();
    store.feel(new Health(StoreFault.FULL, "full"));
    store.fail();
    bench.network.sent(SchedulerEffect.Detach.class);
    assertAwardsSent(0);
  }

  @Test
  void slowStoreIsNotTheFaultOfTheWorker() throws Exception {
    HeldStore still = new HeldStore().holding(JobEvent.Awarded.class);
    try (PeerFixture hasty =
        new PeerFixture(
            PeerFixture.withDialTimeout(SHORT_DIAL_TIMEOUT), setup -> setup.store(still))) {
      Job job = hasty.submit("hello");
      hasty.network.onSend(
          sent -> {
            if (sent instanceof SchedulerEffect.Dial dial) {
              hasty.tell(new AttemptEvent.AwardConfirmed(dial.attempt()));
            }
          });
      hasty.bidFrom(peer(1));
      still.awaitHeld(JobEvent.Awarded.class);
      await()
          .during(SHORT_DIAL_TIMEOUT.multipliedBy(10))
          .atMost(LIMIT)
          .until(() -> !still.heldKinds().contains(JobEvent.AttemptEnded.class));
      still.release();
      hasty.network.sent(SchedulerEffect.SendPayload.class);
      hasty.deliver(hasty.dialled(peer(1), job), RESULT);
      Job over = hasty.peer.await(job.id(), LIMIT).orElseThrow();
      assertThat(over.status()).isEqualTo(JobStatus.SUCCEEDED);
      assertThat(over.attempts()).hasSize(1);
    }
  }

  @Test
  void outcomeIsPublishedOnlyWhenItIsDurable() throws InterruptedException {
    Job job = bench.submit("hello");
    Queue<JobEvent> heard = new ConcurrentLinkedQueue<>();
    bench.peer.watch(job.id(), heard::add);
    SchedulerEffect.Dial dial = bench.awardTo(peer(1), job);
    store.holding(JobEvent.Concluded.class);
    bench.tell(new AttemptEvent.AwardConfirmed(dial.attempt()));
    bench.deliver(dial, RESULT);
    store.awaitHeld(JobEvent.Concluded.class);
    Job other = bench.submit("other");
    bench.dialled(peer(1), other);
    assertThat(bench.network.all())
        .noneMatch(
            sent -> sent instanceof SchedulerEffect.AcknowledgeResult || sent instanceof Outcome);
    assertThat(heard).noneMatch(JobEvent.Concluded.class::isInstance);
    assertThat(bench.peer.store().find(job.id()).orElseThrow().status())
        .isEqualTo(JobStatus.RUNNING);
    store.release();
    assertThat(bench.peer.await(job.id(), LIMIT).orElseThrow().status())
        .isEqualTo(JobStatus.SUCCEEDED);
    bench.network.sent(SchedulerEffect.AcknowledgeResult.class);
    bench.network.sent(Outcome.class);
  }

  @Test
  void newJobsAreRefusedWhileTooManyWritesWait() {
    HeldStore slow = new HeldStore().holding(JobEvent.Concluded.class);
    try (PeerFixture small =
        new PeerFixture(PeerFixture.bounds(1_000, 4, Duration.ZERO), s -> s.store(slow))) {
      for (int i = 0; i < 4; i++) {
        small.peer.cancelAll(List.of(small.submit("hello").spec()), "");
      }
      await().atMost(LIMIT).until(() -> isRefused(small));
      slow.release();
      await().atMost(LIMIT).until(() -> !isRefused(small));
    }
  }

  /** The award waits for the store, and the loop goes on: another job gets as far as its offer. */
  private Job jobWithAHeldAward() {
    store.holding(JobEvent.Awarded.class);
    Job job = bench.submit("hello");
    bench.bidFrom(peer(1));
    store.awaitHeld(JobEvent.Awarded.class);
    WorkType other = new WorkType("other");
    bench.submit(new JobRequest(other, content("x"), JobOptions.DEFAULTS, "", null));
    bench.network.sent(Offer.class, offer -> offer.type().equals(other));
    assertAwardsSent(0);
    return job;
  }

  private void assertAwardsSent(int count) {
    List<Object> sent = bench.network.all();
    assertThat(sent).filteredOn(SchedulerEffect.Dial.class::isInstance).hasSize(count);
    assertThat(sent).filteredOn(SchedulerEffect.SendPayload.class::isInstance).hasSize(count);
  }

  private static boolean isRefused(PeerFixture bench) {
    return bench.peer.submit(request("x")) instanceof Submission.StorageUnavailable;
  }

  /** The cancellation is answered only when its outcome is durable. */
  private void cancelAndRelease(Job job) {
    var answer =
        CompletableFuture.runAsync(
            () -> bench.peer.cancel(job.id(), ""), Thread::startVirtualThread);
    store.awaitHeld(JobEvent.Concluded.class);
    assertThat(answer).isNotDone();
    store.release();
    answer.join();
  }
}
