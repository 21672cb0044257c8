package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.job;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Concurrency;
import io.grapevine.job.Declaration;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobOptionsBuilder;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.StartBudget;
import io.grapevine.job.Usage;
import io.grapevine.job.message.Bid;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.scheduler.market.Credit;
import io.grapevine.scheduler.market.Slot;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How many jobs a worker may hold, and which jobs those are. */
class CreditTest {
  private static final Duration SHORT = Duration.ofNanos(250_000);
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final long MEGABYTE = 1 << 20;
  private static final Slot SLOT = new Slot(JobSamples.reservation(1), JobSamples.SLOT_ORIGIN);

  private final SchedulerFixture fixture = new SchedulerFixture();

  // Depth

  @Test
  void workerHoldsAsManyJobsAsItFinishesDuringTwoAwards() {
    Credit credit = credit(Duration.ofMillis(1), 0, 0);
    assertThat(credit.remaining(2, 0)).isEqualTo(20);
    assertThat(credit.remaining(22, 0)).isZero();
    assertThat(credit.remaining(0, 0)).as("no slot would become free").isZero();
    assertThat(credit(Duration.ZERO, 0, 0).remaining(2, 0)).isEqualTo(Bid.MAX_HELD);
  }

  @Test
  void gapIncludesTheTransferOfAPayloadByItsSize() {
    Credit credit = credit(SECOND, MEGABYTE, 0.9);
    assertThat(credit.remaining(2, 0)).isZero();
    assertThat(credit.remaining(2, MEGABYTE)).isEqualTo(2);
    assertThat(credit.remaining(2, 2 * MEGABYTE)).isEqualTo(4);
    assertThat(credit.remaining(2, 100 * MEGABYTE)).as("the link is the limit").isEqualTo(5);
  }

  @Test
  void heldPayloadsKeepToABudgetOfBytes() {
    Credit credit = credit(SECOND, MEGABYTE, 0.9);
    assertThat(credit.remaining(2, 1_000 * MEGABYTE)).isEqualTo(2);
    assertThat(credit.remaining(2, 3_000 * MEGABYTE)).isZero();
  }

  @Test
  void waitAtTheWorkerIsNotTakenForASlowLink() {
    Credit credit = credit(SECOND, MEGABYTE, 0.9);
    assertThat(credit.succeeded(SLOT, new Usage(SECOND, MEGABYTE, 0), 60, true))
        .isBetween(1.0, 1.1);
    assertThat(credit.transferSeconds(MEGABYTE)).isBetween(0.89, 0.91);
  }

  @Test
  void creditIsZeroIfTheGapBetweenRunsIsUnknownOrNegligible() {
    assertThat(new Credit().remaining(1, 0)).isZero();
    assertThat(credit(Duration.ofMillis(160), 0, 0).remaining(2, 0)).isOne();
    assertThat(credit(Duration.ofMillis(170), 0, 0).remaining(2, 0)).isZero();
    assertThat(credit(Duration.ofHours(1), MEGABYTE, 4).remaining(2, MEGABYTE)).isZero();
  }

  @Test
  void creditGrowsWithEachSuccessAfterAStop() {
    Credit credit = credit(SHORT, 0, 0);
    credit.stop();
    for (int room : List.of(0, 4, 8)) {
      assertThat(credit.remaining(2, 0)).isEqualTo(room);
      credit.succeeded(SLOT, new Usage(SHORT, 0, 0), 0, false);
    }
  }

  @Test
  void creditDropsToZeroAfterALongRunUntilTheNextShortOne() {
    Credit credit = credit(SHORT, 0, 0);
    credit.succeeded(SLOT, new Usage(SHORT, 0, 10), 0, false);
    credit.succeeded(SLOT, new Usage(SECOND, 0, 10), 0, false);
    assertThat(credit.remaining(2, 0)).isZero();
    credit.succeeded(SLOT, new Usage(SHORT, 0, 10), 0, false);
    assertThat(credit.remaining(2, 0)).isPositive();
  }

  /** The credit of a worker with two slots, whose awards take 5 ms. */
  private static Credit credit(Duration runTime, long payloadSize, double transferSeconds) {
    Credit credit = new Credit();
    credit.setSlots(2);
    credit.confirmed(Duration.ofMillis(5));
    double seconds = 0.005 + transferSeconds + runTime.toNanos() / 1e9;
    for (int job = 0; job < 20; job++) {
      credit.succeeded(SLOT, new Usage(runTime, payloadSize, 0), seconds, false);
    }
    return credit;
  }

  // Which jobs are held

  @Test
  void shortJobsAreHeldSoThatTheSlotNeverWaits() {
    fixture.worker(1, 1, SHORT);
    submit(1, 200, options -> options);
    // A job that goes singly takes 1.25 ms.
    fixture.run(Duration.ofMillis(100));
    assertThat(fixture.succeeded()).isEqualTo(200);
    assertThat(dials()).hasSize(200);
    assertThat(dials().getFirst()).matches(dial -> !dial.mayWait());
    assertThat(heldJobs()).hasSizeGreaterThan(150);
  }

  @Test
  void jobsWithAShortAttemptTimeoutAreHeld() {
    fixture.worker(1, 1, Duration.ofMillis(25));
    submit(1, 20, options -> options.attemptTimeout(SECOND));
    fixture.run(SECOND);
    assertThat(fixture.succeeded()).isEqualTo(20);
    assertThat(heldJobs()).hasSizeGreaterThan(10);
  }

  @Test
  void longJobsAreNotHeld() {
    fixture.worker(1, 1, Duration.ofMillis(1_100));
    submit(1, 20, options -> options);
    fixture.run(SECOND.multipliedBy(30));
    assertThat(fixture.succeeded()).isEqualTo(20);
    assertThat(dials()).noneMatch(dial -> dial.mayWait());
  }

  @ParameterizedTest
  @MethodSource("optionsThatForbidHolding")
  void jobThatMustNotWaitAtAWorkerIsNeverHeld(UnaryOperator<JobOptionsBuilder> change) {
    fixture.worker(1, 1, SHORT);
    submit(1, 30, change);
    fixture.run(SECOND);
    assertThat(fixture.succeeded()).isEqualTo(30);
    assertThat(heldJobs()).isEmpty();
  }

  static List<UnaryOperator<JobOptionsBuilder>> optionsThatForbidHolding() {
    return List.of(
        options -> options.delivery(Delivery.AT_MOST_ONCE),
        options -> options.maxAttempts(1),
        options -> options.concurrency(new Concurrency("key", 100)),
        options -> options.timeout(SECOND.multipliedBy(4)),
        options ->
            options.requirements(
                new Requirements(
                    List.of(), List.of(new Requirement("name", Comparison.EQUALS, "attic")))));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void workerThatDeclaresOneRunHoldsNothing(boolean isAtMostOnce) {
    fixture
        .worker(1, 1, SHORT)
        .declaring(new Declaration(isAtMostOnce ? null : 1, null, null, isAtMostOnce));
    submit(1, 30, options -> options.declarable(Set.of(Declaration.Change.MAX_ATTEMPTS)));
    fixture.run(SECOND);
    assertThat(fixture.succeeded()).isEqualTo(30);
    assertThat(heldJobs()).isEmpty();
  }

  @Test
  void workerThatHasReportedARateLimitHoldsNothing() {
    SchedulerFixture.Machine worker = fixture.worker(1, 1, SHORT);
    worker.failing(new Failure(FailureCode.THROTTLED, "", true, Duration.ofMillis(50)));
    submit(1, 30, options -> options);
    fixture.run(Duration.ofMillis(20));
    worker.failing(null);
    fixture.run(Duration.ofSeconds(25));
    assertThat(fixture.succeeded()).isEqualTo(30);
    assertThat(heldJobs()).isEmpty();
  }

  @Test
  void jobThatNeedsAFreeSlotIsNotStarvedByHeldOnes() {
    fixture.worker(1, 1, SHORT);
    submit(1, 30, options -> options);
    submit(31, 31, options -> options.delivery(Delivery.AT_MOST_ONCE));
    submit(32, 300, options -> options);
    fixture.run(SECOND);
    assertThat(fixture.succeeded()).isEqualTo(300);
    assertThat(fixture.awards.indexOf("31 at 1")).isBetween(0, 40);
    assertThat(heldJobs()).doesNotContain(job(31)).hasSizeGreaterThan(200);
  }

  @Test
  void heldJobsOfALostWorkerAreNotHeldAgainAtTheNextWorker() {
    SchedulerFixture.Machine first = fixture.worker(1, 1, SHORT);
    submit(1, 100, options -> options);
    fixture.run(Duration.ofMillis(10));
    fixture.lose(first);
    fixture.worker(2, 1, SHORT);
    fixture.run(Duration.ofSeconds(25));
    assertThat(fixture.succeeded()).isEqualTo(100);
    assertThat(dials())
        .filteredOn(dial -> dial.attempt().number() > 1)
        .hasSizeGreaterThan(1)
        .noneMatch(SchedulerEffect.Dial::mayWait);
  }

  // Attempts

  @Test
  void startOfAShortAttemptIsWrittenWithItsEnd() {
    JobFixture job = held();
    assertThat(job.story()).doesNotContain("record AttemptStarted");
    assertThat(job.result(1, 1).lines())
        .startsWith("record AttemptStarted", "ended #1 SUCCEEDED", "conclude SUCCEEDED");
  }

  @Test
  void startOfAShortAttemptIsWrittenAloneIfItsEndIsLate() {
    JobFixture job = held().whenDue();
    assertThat(job.now).isEqualTo(JobSamples.START.plusMillis(250));
    assertThat(job.lines()).containsExactly("record AttemptStarted");
    assertThat(job.history().getLast().at()).isEqualTo(JobSamples.START);
  }

  @Test
  void startOfAShortAtMostOnceAttemptIsDurableBeforeItsPayloadLeaves() {
    JobFixture job = JobFixture.of(1, Delivery.AT_MOST_ONCE);
    job.registry
        .worker(JobSamples.peer(1))
        .credit()
        .succeeded(SLOT, new Usage(SHORT, 0, 10), 0, false);
    assertThat(job.award(1).withSlowDisk().confirmed(1).lines())
        .containsExactly("record AttemptStarted");
    assertThat(job.committed().lines()).containsExactly("payload #1");
  }

  @Test
  void awardMayWaitBehindOthersWhileItsWorkerIsHeard() {
    JobFixture job = JobFixture.dialing();
    for (int second = 0; second < 10; second++) {
      job.after(SECOND).heartbeat(1);
    }
    assertThat(job.story()).containsExactly("record Awarded", "dial #1 worker 1", "payload #1");
    assertThat(job.wantsSlot()).isFalse();
    assertThat(job.attempts.nextDeadline()).contains(job.now.plus(job.config.dialTimeout()));
  }

  @Test
  void heartbeatsKeepNoUnansweredAwardBeyondItsTimeout() {
    JobSpec plain = JobSamples.spec(1, 3, Delivery.AT_LEAST_ONCE);
    JobOptions options = plain.options().toBuilder().attemptTimeout(SECOND.multipliedBy(5)).build();
    JobFixture job =
        JobFixture.of(new JobSpec(plain.id(), plain.type(), plain.payload(), options, null, "ada"))
            .award(1);
    for (int second = 0; second < 20; second++) {
      job.after(SECOND).heartbeat(1);
    }
    assertThat(job.wantsSlot()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void heldJobThatIsLostSpendsNoAttempt(boolean isReplayed) {
    JobFixture job = held();
    job.untilPatienceEnds();
    assertThat(job.attempts.next.mayBeHeld()).isFalse();
    job.award(2);
    if (isReplayed) {
      job = job.restarted(Duration.ZERO);
    }
    job.confirmed(2).workFailed(2, true);
    assertThat(job.wantsSlot()).as("the second of two attempts is left").isTrue();
    job.award(3).confirmed(3).workFailed(3, true);
    assertThat(job.outcome().status()).isEqualTo(JobStatus.FAILED);
  }

  @Test
  void heldJobThatFailsSpendsAnAttempt() {
    JobFixture job = held().workFailed(1, true).award(2).confirmed(2).workFailed(2, true);
    assertThat(job.outcome().status()).isEqualTo(JobStatus.FAILED);
  }

  @Test
  void heldJobThatComesBackSpendsNoAttempt() {
    Failure noSlot = Failure.transientFailure(FailureCode.WORK_FAILED, "no slot");
    JobFixture job = held().workFailed(1, noSlot, false).award(2).confirmed(2).workFailed(2, true);
    assertThat(job.wantsSlot()).isTrue();
  }

  @Test
  void pauseRecallsAHeldJobWhichSpendsNoAttempt() {
    JobFixture job = recalled();
    job.declined(1, DeclineReason.NO_CAPACITY);
    job.startBudgets.seen(Map.of(), job.now);
    assertThat(job.award(2).confirmed(2).workFailed(2, true).wantsSlot()).isTrue();
  }

  @Test
  void pauseLetsAHeldJobFinishThatHasBegun() {
    JobFixture job = recalled().confirmed(1).heartbeat(1).result(1, 1);
    assertThat(job.outcome().status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(job.story()).filteredOn(line -> line.startsWith("dial")).hasSize(2);
  }

  @Test
  void heldJobOutlastsItsAttemptTimeoutWhileItsWorkerIsHeard() {
    JobSpec plain = JobSamples.spec(1, 3, Delivery.AT_LEAST_ONCE);
    JobOptions options = plain.options().toBuilder().attemptTimeout(SECOND.multipliedBy(2)).build();
    JobFixture job =
        JobFixture.of(new JobSpec(plain.id(), plain.type(), plain.payload(), options, null, "ada"))
            .hold(1)
            .confirmed(1);
    for (int second = 0; second < 20; second++) {
      job.after(SECOND).heartbeat(1);
    }
    assertThat(job.result(1, 1).outcome().status()).isEqualTo(JobStatus.SUCCEEDED);
  }

  private static JobFixture recalled() {
    JobFixture job = held();
    job.startBudgets.seen(Map.of(JobSamples.ECHO, new StartBudget(true, null, 0, 0, 0)), job.now);
    assertThat(job.heartbeat(1).dial().mayWait()).isFalse();
    return job;
  }

  /** The held attempt may have run without being counted, which must not happen twice. */
  @Test
  void payloadWaitsForTheConfirmationOnlyAfterAHeldAttempt() {
    JobFixture job = JobFixture.of(2, Delivery.AT_LEAST_ONCE).hold(1);
    assertThat(job.lines()).contains("payload #1");
    assertThat(job.connectionLost(1).award(2).lines())
        .containsExactly("record Awarded", "dial #2 worker 2");
  }

  /** A job with two attempts, which worker 1 holds. */
  private static JobFixture held() {
    JobFixture job = JobFixture.of(2, Delivery.AT_LEAST_ONCE).hold(1);
    assertThat(job.dial().mayWait()).isTrue();
    return job.confirmed(1);
  }

  private void submit(int first, int last, UnaryOperator<JobOptionsBuilder> change) {
    for (int number = first; number <= last; number++) {
      JobSpec plain = JobSamples.spec(number, 3, Delivery.AT_LEAST_ONCE);
      JobOptions options = change.apply(plain.options().toBuilder()).build();
      fixture.submit(new JobSpec(plain.id(), plain.type(), plain.payload(), options, null, "ada"));
    }
  }

  private List<SchedulerEffect.Dial> dials() {
    return fixture.effects.stream()
        .filter(SchedulerEffect.Dial.class::isInstance)
        .map(SchedulerEffect.Dial.class::cast)
        .toList();
  }

  private List<JobId> heldJobs() {
    return dials().stream().filter(SchedulerEffect.Dial::mayWait).map(it -> it.job().id()).toList();
  }
}
