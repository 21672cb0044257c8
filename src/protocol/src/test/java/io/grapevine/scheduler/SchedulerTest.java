package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static io.grapevine.testing.JobSamples.spec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.InstanceOfAssertFactories.type;

import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.WaitReason;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.job.message.Bid;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.ScoredBid;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.core.ActiveJobs;
import io.grapevine.scheduler.queue.JobQueueLimits;
import io.grapevine.testing.Settings;
import io.grapevine.testing.StoredLanes;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SchedulerTest {
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration MOMENT = Duration.ofMillis(100);
  private static final Duration LONG_RUN = Duration.ofSeconds(20);

  private final SchedulerFixture fixture = new SchedulerFixture();

  // Awards

  @Test
  void jobThatIsTooLargeForTheWorkerHoldsUpNoSmallOne() {
    JobSpec plain = spec(1, 3, Delivery.AT_LEAST_ONCE);
    fixture.submit(
        new JobSpec(
            plain.id(),
            plain.type(),
            content("x".repeat(100_000)),
            plain.options().toBuilder().maxAttempts(3).build(),
            null,
            "ada"));
    fixture.submit(2);
    Bid any = SchedulerFixture.bid(fixture.offers.getLast().id(), 1, 1);
    fixture.handle(
        new SchedulerEvent.BidReceived(
            new Bid(
                any.offer(),
                any.worker(),
                any.reservation(),
                1,
                0,
                SECOND,
                64 << 10,
                any.load(),
                null,
                Attributes.NONE,
                null)));
    fixture.run(Duration.ofMillis(1));
    assertThat(fixture.awards).containsExactly("2 at 1");
  }

  @Test
  void burstSpreadsOverAllWorkers() {
    for (int worker = 1; worker <= 3; worker++) {
      fixture.worker(worker, 16, SECOND);
    }
    fixture.submit(range(1, 30));
    fixture.run(Duration.ofMillis(500));
    assertThat(fixture.awardsByWorker()).isEqualTo(Map.of(1, 10L, 2, 10L, 3, 10L));
  }

  @Test
  void burstSpreadsAlthoughOneWorkerIsKnownAlready() {
    for (int worker = 1; worker <= 3; worker++) {
      fixture.worker(worker, 16, SECOND);
    }
    fixture.submit(101);
    fixture.run(SECOND.multipliedBy(2));
    fixture.awards.clear();
    fixture.submit(range(1, 30));
    fixture.run(Duration.ofMillis(500));
    assertThat(fixture.awardsByWorker().values()).hasSize(3).allMatch(count -> count >= 9);
  }

  @Test
  void jobsOfOneKindAndPriorityStartInTheirOrder() {
    fixture.worker(1, 2, SECOND);
    fixture.submit(range(1, 9));
    fixture.run(SECOND.multipliedBy(6));
    assertThat(fixture.awards)
        .containsExactlyElementsOf(
            IntStream.rangeClosed(1, 9).mapToObj(number -> number + " at 1").toList());
    assertThat(fixture.succeeded()).isEqualTo(9);
  }

  @Test
  void resultFreesTheSlotForTheNextJobWithoutAnOffer() {
    fixture.worker(1, 1, Duration.ofMillis(100));
    fixture.submit(range(1, 10));
    fixture.run(Duration.ofMillis(50));
    int offers = fixture.offers.size();
    Instant start = fixture.now;
    while (fixture.succeeded() < 10) {
      fixture.run(Duration.ofMillis(10));
    }
    assertThat(Duration.between(start, fixture.now)).isLessThan(Duration.ofMillis(1_050));
    assertThat(fixture.offers).as("some look for more workers").hasSizeLessThan(offers + 5);
  }

  @Test
  void offerIsMadeForAllWaitingJobs() {
    fixture.submit(range(1, 100));
    fixture.run(SECOND);
    assertThat(fixture.offers).hasSizeLessThan(15);
    assertThat(fixture.offers.getLast().jobs()).isEqualTo(100);
  }

  @Test
  void nextJobGetsAnOfferAtOnceAfterTheOnlyWaitingOneWasCancelled() {
    fixture.submit(1);
    fixture.run(SECOND.multipliedBy(10));
    fixture.cancel(1);
    fixture.offers.clear();
    fixture.submit(2);
    fixture.run(Duration.ofMillis(5));
    assertThat(fixture.offers).hasSize(1);
  }

  @Test
  void jobForANamedWorkerHoldsUpNoOther() {
    fixture.worker(1, 2, SECOND);
    fixture.submit(naming(1, peer(9)));
    fixture.submit(2, 3);
    fixture.run(SECOND.multipliedBy(2));
    assertThat(fixture.awards).containsExactly("2 at 1", "3 at 1");
    fixture.worker(9, 1, SECOND);
    fixture.run(SECOND.multipliedBy(4));
    assertThat(fixture.awards).endsWith("1 at 9");
    assertThat(fixture.succeeded()).isEqualTo(3);
  }

  /** Twelve slots of speed 1, 1/2 and 1/10 need 18.8 s for 120 jobs of one second. */
  @Test
  void workersOfUnequalSpeedFinishTogether() {
    fixture.worker(1, 4, SECOND);
    fixture.worker(2, 4, SECOND.multipliedBy(2));
    fixture.worker(3, 4, SECOND.multipliedBy(10));
    fixture.submit(range(1, 120));
    fixture.run(Duration.ofMillis(21_600));
    assertThat(fixture.succeeded()).as("in 1.15 times the least time").isEqualTo(120);
  }

  @Test
  void slowWorkerGetsNoJobsThatTheFastOneFinishesSooner() {
    fixture.worker(1, 4, SECOND);
    fixture.worker(2, 4, SECOND.multipliedBy(10));
    for (int first : List.of(1, 101, 201)) {
      fixture.awards.clear();
      fixture.submit(range(first, first + 19));
      fixture.run(SECOND.multipliedBy(20));
    }
    assertThat(fixture.awardsByWorker()).isEqualTo(Map.of(1, 20L));
  }

  @Test
  void lostWorkersDelayTheirJobsOnly() {
    SchedulerFixture.Machine first = fixture.worker(1, 4, SECOND);
    fixture.worker(2, 4, SECOND);
    fixture.submit(range(1, 8));
    fixture.run(Duration.ofMillis(500));
    fixture.lose(first);
    fixture.run(SECOND.multipliedBy(4));
    assertThat(fixture.succeeded()).isEqualTo(8);
  }

  @Test
  void workerThatFailsAtOnceGetsFewJobs() {
    fixture
        .worker(9, 4, SECOND)
        .failing(Failure.transientFailure(FailureCode.WORK_FAILED, "broken"));
    for (int worker = 1; worker <= 4; worker++) {
      fixture.worker(worker, 4, Duration.ofMillis(400));
    }
    for (int number = 1; number <= 1_200; number++) {
      fixture.submit(number);
      fixture.run(Duration.ofMillis(50));
    }
    fixture.run(SECOND.multipliedBy(5));
    assertThat(fixture.succeeded()).isEqualTo(1_200);
    assertThat(fixture.awardsByWorker().get(9)).isBetween(3L, 15L);
  }

  @Test
  void fasterWorkerThatArrivesIsFoundAlthoughNoJobLacksASlot() {
    fixture.worker(1, 1, Duration.ofMillis(800));
    submitOneEachSecond(1, 5);
    fixture.worker(2, 1, MOMENT);
    submitOneEachSecond(6, 12);
    assertThat(fixture.awards).endsWith("10 at 2", "11 at 2", "12 at 2");
  }

  private void submitOneEachSecond(int first, int last) {
    for (int number = first; number <= last; number++) {
      fixture.submit(number);
      fixture.run(SECOND);
    }
  }

  @Test
  void keptSlotIsNotUsedAfterItsWorkerHasRefused() {
    fixture.worker(1, 1, MOMENT);
    submitOneEachSecond(1, 1);
    fixture.handle(
        new SchedulerEvent.RefusalReceived(
            new Refusal(fixture.offers.getLast().id(), peer(1), RefusalReason.SHUTTING_DOWN, "")));
    fixture.submit(2);
    assertThat(fixture.awards).containsExactly("1 at 1");
  }

  @Test
  void awardRecordsTheChosenWorkerAndThenTheOthersThatArePresent() {
    fixture.worker(1, 1, SECOND);
    fixture.worker(2, 1, SECOND);
    var lost = fixture.worker(3, 1, SECOND);
    fixture.submit(1);
    fixture.run(SECOND.multipliedBy(2));
    fixture.lose(lost);
    fixture.submit(2);
    fixture.run(MOMENT);

    assertThat(fixture.store.get(job(2)))
        .filteredOn(JobEvent.Awarded.class::isInstance)
        .singleElement(type(JobEvent.Awarded.class))
        .satisfies(
            award ->
                assertThat(award.bids())
                    .extracting(ScoredBid::worker)
                    .startsWith(award.worker())
                    .containsExactlyInAnyOrder(peer(1), peer(2)));
  }

  // Limits

  @Test
  void jobsAboveTheLimitWaitWithoutAnOffer() {
    SchedulerFixture small =
        new SchedulerFixture(
            Settings.scheduler(SchedulerFixture.SELF, new JobQueueLimits(2, 10_000, 100, 10_000)));
    small.worker(1, 8, SECOND);
    small.submit(range(1, 6));
    small.run(Duration.ofMillis(500));
    assertThat(small.awards).hasSize(2);
    assertThat(small.waitReason(3).orElseThrow().cause())
        .isEqualTo(WaitReason.Cause.REQUESTER_FULL);
    small.run(SECOND.multipliedBy(5));
    assertThat(small.succeeded()).isEqualTo(6);
  }

  /** Each of these jobs failed at the only worker, so that it pauses for each of them. */
  @Test
  void thousandsOfJobsInBackoffAllSucceedOnceTheWorkerRecovers() {
    SchedulerFixture.Machine broken = fixture.worker(1, 8, Duration.ofMillis(10));
    broken.failing(Failure.transientFailure(FailureCode.UNREACHABLE, "down"));
    fixture.submit(range(1, 2_000));
    fixture.run(SECOND);
    broken.failing(null);
    fixture.run(SECOND.multipliedBy(30));
    assertThat(fixture.succeeded()).isEqualTo(2_000);
  }

  @Test
  void submissionDuringADrainGetsNoSlot() {
    fixture.worker(1, 2, SECOND);
    fixture.submit(9);
    fixture.run(SECOND.plus(MOMENT));
    fixture.handle(new SchedulerEvent.Drain());
    fixture.submit(1);
    fixture.run(SECOND);
    assertThat(fixture.awards).containsExactly("9 at 1");
    assertThat(fixture.stored.has(job(1))).isTrue();
  }

  @Test
  void requesterWithoutALeaseRejectsJobs() {
    fixture.worker(1, 2, SECOND);
    fixture.handle(new SchedulerEvent.OwnershipLost());
    fixture.submit(1);
    fixture.run(MOMENT);
    assertThat(only(fixture.effects, SchedulerEffect.Rejected.class).job()).isEqualTo(job(1));
    assertThat(fixture.awards).isEmpty();
  }

  @Test
  void submissionIsRejectedWhileTooManyWritesWait() {
    SchedulerConfig usual = Settings.scheduler(SchedulerFixture.SELF);
    SchedulerFixture slow =
        new SchedulerFixture(
            new SchedulerConfig(
                usual.self(),
                usual.policy(),
                usual.dialTimeout(),
                usual.lease(),
                usual.reconnect(),
                usual.queue(),
                true,
                1));
    slow.resume(1);
    List<SchedulerEffect> cancelled =
        slow.scheduler.handle(new SchedulerEvent.CancelRequested(job(1), ""), slow.now);
    slow.submit(2);
    slow.handle(
        new SchedulerEvent.Stored(job(1), only(cancelled, SchedulerEffect.Write.class).write()));
    slow.submit(3);
    assertThat(only(slow.effects, SchedulerEffect.Rejected.class).job()).isEqualTo(job(2));
  }

  @Test
  void jobsBeyondTheLimitOfMemoryAreStored() {
    SchedulerFixture small =
        new SchedulerFixture(
            Settings.scheduler(SchedulerFixture.SELF, new JobQueueLimits(2, 10_000, 1, 10_000)));
    small.submit(1, 2, 3);
    assertThat(small.effects).noneMatch(SchedulerEffect.Rejected.class::isInstance);
    assertThat(small.store).containsOnlyKeys(job(1), job(2), job(3));
  }

  // Time

  @Test
  void slotThatComesAfterTheDeadlineIsNotUsed() {
    fixture.submit(1);
    fixture.run(SECOND);
    long offer = fixture.offers.getLast().id();
    fixture.now = START.plus(Duration.ofMinutes(2));
    fixture.handle(new SchedulerEvent.BidReceived(SchedulerFixture.bid(offer, 1, 4)));
    assertThat(fixture.awards).isEmpty();
    fixture.run(SECOND);
    assertThat(fixture.outcome(1)).isPresent();
  }

  @Test
  void timerStopsWhenThePeerIsAboutToStop() {
    fixture.submit(1);
    fixture.run(SECOND);
    fixture.handle(new SchedulerEvent.Drain());
    assertThat(fixture.scheduler.nextDeadline()).isEmpty();
    assertThat(fixture.outcome(1)).as("it stays in the store").isEmpty();
    assertThat(fixture.scheduler.load().unfinished()).isZero();
  }

  @Test
  void pauseOfTheRequesterRepeatsNoAttempt() {
    startLongJob();
    fixture.worker(2, 1, SECOND);
    Duration longerThanTheLease = SECOND.multipliedBy(6);
    fixture.now = fixture.now.plus(longerThanTheLease);
    fixture.handle(new SchedulerEvent.ProcessStalled(longerThanTheLease));
    fixture.handle(new SchedulerEvent.DeadlineReached());
    fixture.run(LONG_RUN);
    assertThat(fixture.awards).containsExactly("1 at 1");
    assertThat(fixture.succeeded()).isOne();
  }

  // Store

  @Test
  void loneJobIsStoredWithinAClaimAndLeavesWhenThatIsDurable() {
    SchedulerEffect.Claim claim = submitBesideAFreeSlot();
    assertThat(claim.historyOf(loneJob()))
        .hasExactlyElementsOfTypes(JobEvent.Submitted.class, JobEvent.Awarded.class);
    assertThat(fixture.effects).doesNotHaveAnyElementsOfTypes(SchedulerEffect.AttemptEffect.class);
    assertThat(fixture.scheduler.load().unfinished()).isOne();

    fixture.handle(StoredLanes.admitted(claim, claim.historyOf(loneJob())));
    assertThat(fixture.effects)
        .filteredOn(SchedulerEffect.AttemptEffect.class::isInstance)
        .hasExactlyElementsOfTypes(SchedulerEffect.Dial.class, SchedulerEffect.SendPayload.class);
  }

  @Test
  void loneJobThatIsNotStoredLeavesItsSlotToTheNextOne() {
    answerWithoutAJob(submitBesideAFreeSlot(), SchedulerEvent.Claimed.Rest.UNKNOWN);
    assertThat(fixture.scheduler.load().unfinished()).isZero();
    fixture.submit(2);
    assertThat(fixture.awards).containsExactly("9 at 1", "2 at 1");
  }

  @Test
  void loneJobOfAQueueThatWasJustPausedWaitsInItsLane() {
    SchedulerEffect.Claim claim = submitBesideAFreeSlot();
    fixture.store(claim.sample());
    answerWithoutAJob(claim, SchedulerEvent.Claimed.Rest.LIMITED);
    fixture.run(SECOND);
    assertThat(fixture.awards).containsExactly("9 at 1");

    fixture.handle(new SchedulerEvent.QueuesSeen(Map.of()));
    fixture.run(SECOND.multipliedBy(3));
    assertThat(fixture.outcome(1).orElseThrow().status()).isEqualTo(JobStatus.SUCCEEDED);
  }

  @Test
  void resultIsAcknowledgedAfterItsOutcomeIsStored() {
    fixture.worker(1, 1, SECOND);
    fixture.submit(1);
    fixture.run(SECOND.multipliedBy(2));
    List<String> order =
        fixture.effects.stream()
            .filter(
                effect ->
                    effect instanceof SchedulerEffect.AcknowledgeResult
                        || effect instanceof SchedulerEffect.Publish
                        || (effect instanceof SchedulerEffect.Notify(JobEvent event)
                            && event instanceof JobEvent.Concluded))
            .map(effect -> effect.getClass().getSimpleName())
            .toList();
    assertThat(order).containsExactly("Notify", "Publish", "AcknowledgeResult");
  }

  @Test
  void jobIsContinuedIfTheLeaseIsLostWhileItsHistoryIsRead() {
    fixture.resume(1);
    fixture.handle(new SchedulerEvent.OwnershipLost());
    fixture.handle(new SchedulerEvent.OwnershipRegained());
    Set<JobId> read = historiesToRead();
    fixture.handle(new SchedulerEvent.OwnershipLost());
    fixture.handle(new SchedulerEvent.HistoriesRead(read, Map.copyOf(fixture.store)));
    fixture.handle(new SchedulerEvent.OwnershipRegained());
    assertThat(historiesToRead()).containsExactly(job(1));
  }

  @Test
  void workerOfAJobThatWasSuspendedCountsAsAbsentLater() {
    fixture.worker(1, 1, SECOND);
    fixture.submit(1);
    fixture.run(Duration.ofMillis(100));
    fixture.handle(new SchedulerEvent.OwnershipLost());
    fixture.handle(new SchedulerEvent.OwnershipRegained());
    fixture.now = fixture.now.plusSeconds(6);
    fixture.submit(2);
    assertThat(fixture.waitReason(2).orElseThrow().cause()).isEqualTo(WaitReason.Cause.NO_WORKER);
  }

  @Test
  void cancelledJobEndsIfItsSubmissionOnlySeemedToFail() {
    SchedulerEffect.Claim claim = submitBesideAFreeSlot();
    answerWithoutAJob(claim, SchedulerEvent.Claimed.Rest.UNKNOWN);
    var cancellation = new SchedulerEvent.CancelRequested(job(1), "changed my mind");
    fixture.handle(new SchedulerEvent.Recovered(claim.historyOf(loneJob()), cancellation, null));
    assertThat(fixture.outcome(1).orElseThrow().status()).isEqualTo(JobStatus.CANCELLED);
  }

  @Test
  void cancelledJobEndsIfItsOutcomeWasNotStored() {
    fixture.resume(1);
    Map<JobId, List<JobEvent>> before = Map.of(job(1), List.copyOf(fixture.store.get(job(1))));
    failWrites(new SchedulerEvent.CancelRequested(job(1), "changed my mind"));
    fixture.handle(new SchedulerEvent.HistoriesRead(historiesToRead(), before));
    assertThat(fixture.outcome(1).orElseThrow().status()).isEqualTo(JobStatus.CANCELLED);
  }

  @Test
  void historyIsNotReadWhileAWriteOfItsJobIsUnanswered() {
    fixture.resume(1);
    List<SchedulerEffect> cancelled =
        fixture.scheduler.handle(new SchedulerEvent.CancelRequested(job(1), ""), fixture.now);
    fixture.handle(new SchedulerEvent.OwnershipLost());
    fixture.handle(new SchedulerEvent.OwnershipRegained());
    assertThat(historiesToRead()).isEmpty();
    long write = only(cancelled, SchedulerEffect.Write.class).write();
    fixture.handle(new SchedulerEvent.Stored(job(1), write));
    assertThat(historiesToRead()).containsExactly(job(1));
  }

  @Test
  void jobWithAnImpossibleHistoryHoldsUpNoOtherRecovery() {
    fixture.resume(1);
    fixture.resume(2);
    fixture.handle(new SchedulerEvent.OwnershipLost());
    fixture.handle(new SchedulerEvent.OwnershipRegained());
    Map<JobId, List<JobEvent>> histories =
        Map.of(
            job(1),
            List.of(new JobEvent.Resumed(job(1), START, SchedulerFixture.SELF)),
            job(2),
            List.copyOf(fixture.store.get(job(2))));
    List<SchedulerEffect> effects =
        fixture.scheduler.handle(
            new SchedulerEvent.HistoriesRead(historiesToRead(), histories), fixture.now);
    assertThat(only(effects, SchedulerEffect.Faulted.class).job()).isEqualTo(job(1));
    assertThat(only(effects, SchedulerEffect.Resumed.class).history())
        .isEqualTo(histories.get(job(2)));
  }

  @Test
  void awardThatTheStoreRefusesIsMadeAgainOnlyWhenTheQueueAllowsIt() {
    fixture.worker(1, 1, Duration.ofMillis(50));
    fixture.submit(9);
    fixture.run(Duration.ofMillis(100));
    fixture.store(loneJob().spec());
    for (SchedulerEffect effect :
        fixture.scheduler.handle(fixture.stored.claim(job(1), fixture.now), fixture.now)) {
      if (effect instanceof SchedulerEffect.Write award) {
        fixture.handle(new SchedulerEvent.AwardRefused(job(1), award.write()));
      }
    }
    assertThat(fixture.scheduler.load().active()).isZero();
    readHistories();
    fixture.run(SECOND);
    assertThat(fixture.awards).containsExactly("9 at 1");

    fixture.handle(new SchedulerEvent.QueuesSeen(Map.of()));
    fixture.run(SECOND.multipliedBy(3));
    assertThat(fixture.outcome(1).orElseThrow().status()).isEqualTo(JobStatus.SUCCEEDED);
  }

  @Test
  void suspendedJobKeepsItsWorkerAndItsAttempt() {
    startLongJob();
    fixture.worker(2, 1, SECOND);
    fixture.handle(new SchedulerEvent.OwnershipLost());
    assertThat(only(fixture.effects, SchedulerEffect.Detach.class).job()).isEqualTo(job(1));
    fixture.handle(new SchedulerEvent.OwnershipRegained());
    readHistories();
    assertThat(only(fixture.effects, SchedulerEffect.Dial.class).credential().takeOver()).isOne();
    assertThat(fixture.scheduler.load().active()).isOne();
    fixture.run(LONG_RUN);
    assertThat(fixture.started).containsExactly(new AttemptId(job(1), 1));
    assertThat(fixture.succeeded()).isOne();
  }

  @Test
  void jobThatThisRequesterNoLongerOwnsGetsNoOutcomeFromIt() {
    fixture.worker(1, 2, SECOND);
    fixture.submit(1, 2);
    fixture.run(MOMENT);
    fixture.handle(new SchedulerEvent.Disowned(Set.of(job(1))));
    fixture.handle(new SchedulerEvent.HistoriesRead(historiesToRead(), Map.of()));
    assertThat(fixture.outcome(1)).isEmpty();
    assertThat(fixture.outcome(2)).isPresent();
    assertThat(fixture.scheduler.load().unfinished()).isZero();
  }

  @Test
  void jobIsNotLostIfItsReturnToTheStoreFails() {
    fixture.resume(1);
    fixture.now = fixture.now.plus(ActiveJobs.MAX_IDLE_CLAIM);
    List<SchedulerEffect> effects =
        fixture.scheduler.handle(new SchedulerEvent.DeadlineReached(), fixture.now);
    fixture.handle(
        new SchedulerEvent.StoreFailed(
            job(1), only(effects, SchedulerEffect.GiveBack.class).write()));
    assertThat(historiesToRead()).containsExactly(job(1));
  }

  @Test
  void historyIsReadAgainAfterAFailedRead() {
    fixture.resume(1);
    fixture.handle(new SchedulerEvent.Disowned(Set.of(job(1))));
    fixture.handle(
        new SchedulerEvent.ReadFailed(new SchedulerEffect.ReadHistories(historiesToRead())));
    assertThat(historiesToRead()).containsExactly(job(1));
  }

  @Test
  void runningJobThatIsRecoveredAgainGetsNoSecondLease() {
    startLongJob();
    fixture.worker(2, 1, SECOND);
    JobEvent submission = fixture.store.getOrDefault(job(1), List.of()).getFirst();
    fixture.handle(new SchedulerEvent.Recovered(List.of(submission)));
    fixture.run(SECOND);
    assertThat(fixture.awards).containsExactly("1 at 1");
  }

  @Test
  void jobThatIsRecoveredDuringAWriteWaitsForItsWholeHistory() {
    fixture.resume(1);
    List<JobEvent> stale = List.copyOf(fixture.store.getOrDefault(job(1), List.of()));
    List<SchedulerEffect> cancelled =
        fixture.scheduler.handle(new SchedulerEvent.CancelRequested(job(1), ""), fixture.now);
    fixture.handle(new SchedulerEvent.Recovered(stale));
    fixture.handle(
        new SchedulerEvent.Stored(job(1), only(cancelled, SchedulerEffect.Write.class).write()));
    assertThat(historiesToRead()).containsExactly(job(1));
  }

  @Test
  void outcomeWhoseWriteOnlySeemedToFailIsPublishedAndNotWrittenAgain() {
    fixture.resume(1);
    SchedulerEffect.Write end = cancelWithoutAnAnswer();
    fixture.handle(new SchedulerEvent.StoreFailed(job(1), end.write()));
    readHistories();
    assertThat(only(fixture.effects, SchedulerEffect.Notify.class).event()).isEqualTo(end.event());
    assertThat(fixture.outcome(1))
        .contains(only(fixture.effects, SchedulerEffect.Publish.class).outcome());
    assertThat(fixture.effects).doesNotHaveAnyElementsOfTypes(SchedulerEffect.Write.class);
  }

  // Defects

  @Test
  void defectAfterTheOutcomeWritesNoSecondOne() {
    fixture.resume(1);
    SchedulerEffect.Write end = cancelWithoutAnAnswer();
    fixture.handle(new SchedulerEvent.EffectFailed(job(1), "a test", new IllegalStateException()));
    fixture.handle(new SchedulerEvent.Stored(job(1), end.write()));
    readHistories();
    assertThat(fixture.store.get(job(1)))
        .filteredOn(JobEvent.Concluded.class::isInstance)
        .containsExactly(end.event());
    assertThat(fixture.effects).doesNotHaveAnyElementsOfTypes(SchedulerEffect.Faulted.class);
    assertThat(fixture.scheduler.load().unfinished()).isZero();
  }

  @Test
  void damagedPayloadFailsItsJobAndStopsTheWorker() {
    Bytes file =
        Bytes.of(
            _ -> {
              throw new DamagedDataException("a bit has flipped");
            },
            1 << 20);
    JobSpec plain = spec(1, 3, Delivery.AT_LEAST_ONCE);
    fixture.worker(1, 1, LONG_RUN);
    fixture.submit(plain.withPayload(new Content("text/plain", file, plain.payload().digest())));
    fixture.run(MOMENT);
    assertThat(file.isDamaged()).as("the scheduler reads no payload").isFalse();
    assertThatIOException().isThrownBy(() -> file.pieceAt(0));
    readHistories();
    assertThat(fixture.outcome(1).orElseThrow().failure())
        .extracting("detail")
        .asString()
        .contains("damaged");
    assertThat(only(fixture.effects, SchedulerEffect.AbandonAttempt.class).attempt())
        .isEqualTo(new AttemptId(job(1), 1));
  }

  /** Job 1 runs at worker 1. */
  private void startLongJob() {
    fixture.worker(1, 1, LONG_RUN);
    fixture.submit(1);
    fixture.run(MOMENT);
  }

  /** Cancels job 1. The store commits the outcome, but does not answer the returned write. */
  private SchedulerEffect.Write cancelWithoutAnAnswer() {
    var request = new SchedulerEvent.CancelRequested(job(1), "changed my mind");
    SchedulerEffect.Write end =
        only(fixture.scheduler.handle(request, fixture.now), SchedulerEffect.Write.class);
    Objects.requireNonNull(fixture.store.get(job(1))).add(end.event());
    return end;
  }

  /** Waits until the scheduler asks for histories, and answers from the store. */
  private void readHistories() {
    fixture.handle(new SchedulerEvent.HistoriesRead(historiesToRead(), fixture.store));
  }

  /** Returns the claim of job 1, which is not answered yet. */
  private SchedulerEffect.Claim submitBesideAFreeSlot() {
    fixture.worker(1, 1, Duration.ofMillis(50));
    fixture.submit(9);
    fixture.run(Duration.ofMillis(100));
    fixture.effects.clear();
    fixture.effects.addAll(
        fixture.scheduler.handle(new SchedulerEvent.Submitted(loneJob()), fixture.now));
    return only(fixture.effects, SchedulerEffect.Admit.class).claim();
  }

  private JobEvent.Submitted loneJob() {
    return new JobEvent.Submitted(
        job(1), fixture.now, spec(1, 3, Delivery.AT_LEAST_ONCE), SchedulerFixture.SELF);
  }

  private void answerWithoutAJob(SchedulerEffect.Claim claim, SchedulerEvent.Claimed.Rest rest) {
    fixture.handle(
        new SchedulerEvent.Admitted(
            claim, new SchedulerEvent.Claimed(claim.lane(), List.of(), rest)));
  }

  /** Handles an event whose writes all fail. */
  private void failWrites(SchedulerEvent event) {
    for (SchedulerEffect effect : fixture.scheduler.handle(event, fixture.now)) {
      if (effect instanceof SchedulerEffect.Write write) {
        fixture.handle(new SchedulerEvent.StoreFailed(write.event().job(), write.write()));
      }
    }
  }

  private Set<JobId> historiesToRead() {
    fixture.effects.clear();
    fixture.run(SECOND.multipliedBy(5));
    return fixture.effects.stream()
        .filter(SchedulerEffect.ReadHistories.class::isInstance)
        .map(effect -> ((SchedulerEffect.ReadHistories) effect).jobs())
        .findFirst()
        .orElse(Set.of());
  }

  private static <T> T only(List<SchedulerEffect> effects, Class<T> type) {
    List<T> found = effects.stream().filter(type::isInstance).map(type::cast).toList();
    assertThat(found).hasSize(1);
    return found.getFirst();
  }

  private static int[] range(int first, int last) {
    return IntStream.rangeClosed(first, last).toArray();
  }

  private static JobSpec naming(int number, PeerId worker) {
    return numbered(JobAttemptsTest.preferring(null, Set.of(worker)), number);
  }

  private static JobSpec numbered(JobSpec spec, int number) {
    return new JobSpec(job(number), spec.type(), spec.payload(), spec.options(), null, "ada");
  }
}
