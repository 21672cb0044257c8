package io.grapevine.coordination.peer;

import static io.grapevine.testing.CoordinationSamples.content;
import static io.grapevine.testing.CoordinationSamples.peer;
import static io.grapevine.testing.CoordinationSamples.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.JobJournal.Health;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.JournalException;
import io.grapevine.coordination.StoreTrouble;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Offer;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import java.time.Duration;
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

/** What waits for the journal, and what does not. */
@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
class DurabilityTest {
  private static final Duration LIMIT = Duration.ofSeconds(5);
  private static final Content RESULT = content("result");
  private static final Duration SHORT_DIAL_TIMEOUT = Duration.ofMillis(50);

  private final HeldJournal journal = new HeldJournal();
  private final PeerFixture bench =
      new PeerFixture(PeerFixture.bounds(1_000, Duration.ZERO), s -> s.journal(journal));

  @AfterEach
  void stop() {
    journal.release();
    bench.close();
  }

  @Test
  void awardIsSentBeforeTheSubmissionIsDurableAndThePayloadAfterwards() throws Exception {
    journal.admitting(HeldJournal.Admissions.WAIT);
    Future<Submission> answer = submitBeside();
    bench.bidFrom(peer(1));
    SchedulerEffect.Dial dial = bench.network.sent(SchedulerEffect.Dial.class);
    assertThat(answer).isNotDone();
    assertThat(bench.peer.journal().find(dial.attempt().job())).isEmpty();
    assertThat(bench.network.all()).noneMatch(SchedulerEffect.SendPayload.class::isInstance);
    journal.admitting(HeldJournal.Admissions.KEEP);
    assertThat(answer.get(5, TimeUnit.SECONDS)).isInstanceOf(Submission.Accepted.class);
    assertThat(bench.network.sent(SchedulerEffect.SendPayload.class).attempt())
        .isEqualTo(dial.attempt());
    assertThat(bench.peer.journal().history(dial.attempt().job()))
        .hasExactlyElementsOfTypes(
            JobEvent.Submitted.class, JobEvent.OfferAnnounced.class, JobEvent.Awarded.class);
  }

  @Test
  void workerOfAJobThatCannotBeStoredIsFreed() throws Exception {
    journal.admitting(HeldJournal.Admissions.WAIT);
    Future<Submission> answer = submitBeside();
    bench.bidFrom(peer(1));
    bench.network.sent(SchedulerEffect.Dial.class);
    journal.admitting(HeldJournal.Admissions.FAIL);
    assertThat(answer.get(5, TimeUnit.SECONDS)).isInstanceOf(Submission.StorageUnavailable.class);
    bench.network.sent(SchedulerEffect.AbandonAttempt.class);
    assertThat(bench.network.all()).noneMatch(SchedulerEffect.SendPayload.class::isInstance);
    assertThat(bench.peer.snapshot().activeJobs()).isZero();
  }

  @Test
  void jobWithAFreeSlotStartsOnlyWhenItIsDurable() {
    var _ = submitToAFreeSlot(request("second", "key"));
    JobId job =
        bench
            .network
            .sent(
                SchedulerEffect.Dial.class, dial -> dial.job().payload().equals(content("second")))
            .job()
            .id();
    // The loop answers this after all effects of the submission.
    assertThat(bench.peer.waitReason(job)).isEmpty();
    assertThat(bench.network.all())
        .filteredOn(SchedulerEffect.SendPayload.class::isInstance)
        .hasSize(1);
    journal.admitting(HeldJournal.Admissions.KEEP);
  }

  /** Submits a job while a worker holds a slot and the journal does not answer. */
  private Future<Submission> submitToAFreeSlot(JobRequest request) {
    SchedulerEffect.Dial first = bench.awardTo(peer(1), bench.submit("first"));
    bench.tell(new AttemptEvent.AwardConfirmed(first.attempt()));
    bench.network.sent(SchedulerEffect.SendPayload.class);
    bench.deliver(first, RESULT, Duration.ofMinutes(1));
    bench.network.sent(SchedulerEffect.AcknowledgeResult.class);
    journal.admitting(HeldJournal.Admissions.WAIT);
    return submitBeside(request);
  }

  private Future<Submission> submitBeside() {
    return submitBeside(request("hello"));
  }

  private Future<Submission> submitBeside(JobRequest request) {
    CompletableFuture<Submission> answer = new CompletableFuture<>();
    Thread.ofVirtual().start(() -> answer.complete(bench.peer.submit(request)));
    return answer;
  }

  @Test
  void payloadIsSentOnlyWhenTheAwardIsDurable() {
    journal.holding(JobEvent.Awarded.class);
    Job job = bench.submit("hello");
    SchedulerEffect.Dial dial = bench.awardTo(peer(1), job);
    confirmInVain(dial);
    assertThat(journal.heldKinds()).doesNotContain(JobEvent.AttemptStarted.class);
    journal.release();
    bench.network.sent(SchedulerEffect.SendPayload.class);
    assertThat(bench.peer.journal().find(job.id()).orElseThrow().status())
        .isEqualTo(JobStatus.RUNNING);
  }

  @Test
  void payloadIsSentBeforeTheWorkerConfirms() {
    journal.holding(JobEvent.Awarded.class);
    Job job = bench.submit("hello");
    SchedulerEffect.Dial dial = bench.awardTo(peer(1), job);
    anotherGetsItsOffer();
    assertThat(bench.network.all()).noneMatch(SchedulerEffect.SendPayload.class::isInstance);
    journal.release();
    assertThat(bench.network.sent(SchedulerEffect.SendPayload.class).attempt())
        .isEqualTo(dial.attempt());
    assertThat(bench.peer.journal().find(job.id()).orElseThrow().status())
        .isEqualTo(JobStatus.DIALING);
    bench.tell(new AttemptEvent.AwardConfirmed(dial.attempt()));
    bench.deliver(dial, RESULT);
    bench.network.sent(SchedulerEffect.AcknowledgeResult.class);
    assertThat(bench.network.all())
        .filteredOn(SchedulerEffect.SendPayload.class::isInstance)
        .hasSize(1);
  }

  @Test
  void payloadIsNotSentIfTheJobIsCancelledBeforeTheAwardIsDurable() throws InterruptedException {
    journal.holding(JobEvent.Awarded.class);
    Job job = bench.submit("hello");
    bench.awardTo(peer(1), job);
    cancelAndRelease(job);
    bench.network.sent(SchedulerEffect.AbandonAttempt.class);
    bench.network.sent(Outcome.class);
    assertThat(bench.network.all()).noneMatch(SchedulerEffect.SendPayload.class::isInstance);
  }

  @Test
  void cancellationThatTheDiskHasHeldUpNamesItAlsoIfItWorksAgain() {
    journal.holding(JobEvent.Concluded.class);
    Job job = bench.submit("hello");
    journal.feel(new Health(StoreTrouble.FULL, "full"));
    var answer =
        CompletableFuture.runAsync(
            () -> bench.peer.cancel(job.id(), ""), Thread::startVirtualThread);
    journal.awaitHeld(JobEvent.Concluded.class);

    journal.feel(Health.FINE);

    assertThatThrownBy(answer::join)
        .cause()
        .isInstanceOfSatisfying(
            JournalException.class, it -> assertThat(it.trouble()).isEqualTo(StoreTrouble.FULL));
  }

  @Test
  void payloadIsNotSentForAnAwardThatCannotBeStored() {
    journal.holding(JobEvent.Awarded.class);
    Job job = bench.submit("hello");
    confirmInVain(bench.awardTo(peer(1), job));
    journal.fail();
    // The end of the stream frees the worker's slot.
    bench.network.sent(SchedulerEffect.Detach.class);
    assertThat(bench.network.all()).noneMatch(SchedulerEffect.SendPayload.class::isInstance);
  }

  @Test
  void slowJournalIsNotTheFaultOfTheWorker() throws Exception {
    HeldJournal still = new HeldJournal().holding(JobEvent.Awarded.class);
    try (PeerFixture hasty =
        new PeerFixture(
            PeerFixture.withDialTimeout(SHORT_DIAL_TIMEOUT), setup -> setup.journal(still))) {
      Job job = hasty.submit("hello");
      SchedulerEffect.Dial dial = hasty.awardTo(peer(1), job);
      hasty.tell(new AttemptEvent.AwardConfirmed(dial.attempt()));
      await()
          .during(SHORT_DIAL_TIMEOUT.multipliedBy(10))
          .atMost(LIMIT)
          .until(() -> !still.heldKinds().contains(JobEvent.AttemptEnded.class));
      still.release();
      hasty.network.sent(SchedulerEffect.SendPayload.class);
      hasty.deliver(dial, RESULT);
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
    journal.holding(JobEvent.Concluded.class);
    bench.tell(new AttemptEvent.AwardConfirmed(dial.attempt()));
    bench.deliver(dial, RESULT);
    journal.awaitHeld(JobEvent.Concluded.class);
    Job other = bench.submit("other");
    bench.dialled(peer(1), other);
    assertThat(bench.network.all())
        .noneMatch(
            sent -> sent instanceof SchedulerEffect.AcknowledgeResult || sent instanceof Outcome);
    assertThat(heard).noneMatch(JobEvent.Concluded.class::isInstance);
    assertThat(bench.peer.journal().find(job.id()).orElseThrow().status())
        .isEqualTo(JobStatus.RUNNING);
    journal.release();
    assertThat(bench.peer.await(job.id(), LIMIT).orElseThrow().status())
        .isEqualTo(JobStatus.SUCCEEDED);
    bench.network.sent(SchedulerEffect.AcknowledgeResult.class);
    bench.network.sent(Outcome.class);
  }

  @Test
  void payloadIsNotSentToAConfirmedWorkerIfTheJobIsCancelledBeforeTheAwardIsDurable()
      throws InterruptedException {
    journal.holding(JobEvent.Awarded.class);
    Job job = bench.submit("hello");
    confirmInVain(bench.awardTo(peer(1), job));
    cancelAndRelease(job);
    assertThat(bench.peer.await(job.id(), LIMIT).orElseThrow().status())
        .isEqualTo(JobStatus.CANCELLED);
    bench.network.sent(Outcome.class);
    bench.network.sent(SchedulerEffect.AbandonAttempt.class);
    assertThat(bench.network.all()).noneMatch(SchedulerEffect.SendPayload.class::isInstance);
  }

  @Test
  void newJobsAreRefusedWhileTooManyWritesWait() {
    HeldJournal slow = new HeldJournal().holding(JobEvent.OfferAnnounced.class);
    try (PeerFixture small =
        new PeerFixture(PeerFixture.bounds(1_000, 4, Duration.ZERO), s -> s.journal(slow))) {
      for (int i = 0; i < 4; i++) {
        offerJobOf(small, new WorkType("type-" + i));
      }
      await().atMost(LIMIT).until(() -> isRefused(small));
      slow.release();
      await().atMost(LIMIT).until(() -> !isRefused(small));
    }
  }

  /** The worker confirms, and the loop goes on: another job gets as far as its offer. */
  private void confirmInVain(SchedulerEffect.Dial dial) {
    bench.tell(new AttemptEvent.AwardConfirmed(dial.attempt()));
    anotherGetsItsOffer();
    assertThat(bench.network.all()).noneMatch(SchedulerEffect.SendPayload.class::isInstance);
  }

  private void anotherGetsItsOffer() {
    offerJobOf(bench, new WorkType("other"));
    journal.awaitHeld(JobEvent.OfferAnnounced.class);
  }

  /** Submits the first job of a type, whose offer becomes an entry of its history. */
  private static void offerJobOf(PeerFixture bench, WorkType type) {
    bench.submit(new JobRequest(type, content("x"), JobOptions.DEFAULTS, "", null));
    Offer offer = bench.network.sent(Offer.class, any -> any.type().equals(type));
    bench.tell(new SchedulerEvent.OfferPublished(offer.id(), 1, 1));
  }

  private static boolean isRefused(PeerFixture bench) {
    return bench.peer.submit(request("x")) instanceof Submission.StorageUnavailable;
  }

  /** The cancellation is answered only when its outcome is durable. */
  private void cancelAndRelease(Job job) {
    var answer =
        CompletableFuture.runAsync(
            () -> bench.peer.cancel(job.id(), ""), Thread::startVirtualThread);
    journal.awaitHeld(JobEvent.Concluded.class);
    assertThat(answer).isNotDone();
    journal.release();
    answer.join();
  }
}
