package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.peer;
import static io.grapevine.testing.JobSamples.reservation;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AwardCredential;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.scheduler.market.KnownWorker;
import io.grapevine.scheduler.market.Reliability;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** How a job continues after its requester was restarted, or replaced by another one. */
class AttemptRecoveryTest {
  private static final Duration SOON = Duration.ofSeconds(1);
  private static final int OTHER = 101;

  // The worker may still have the job

  @Test
  void workerOfTheAttemptIsDialledFirst() {
    JobFixture fixture = JobFixture.running().restarted(SOON);
    assertThat(fixture.lines()).containsExactly("record Resumed", "dial #1 worker 1");
    assertThat(fixture.dial().timeLeft()).isEqualTo(Duration.ofSeconds(59));
    assertThat(fixture.dial().reservation()).isEqualTo(reservation(1));
    assertThat(fixture.wantsSlot()).isFalse();
  }

  @Test
  void runningAttemptIsFollowed() {
    JobFixture fixture = JobFixture.running().restarted(SOON).confirmed(1);
    assertThat(fixture.lines()).as("it was started before").containsExactly("payload #1");
    assertThat(fixture.heartbeat(1).result(1, 1).outcome().attempts()).isEqualTo(1);
  }

  @Test
  void missingStartIsRecorded() {
    assertThat(JobFixture.dialing().restarted(SOON).confirmed(1).lines())
        .containsExactly("record AttemptStarted", "payload #1");
  }

  @Test
  void resultOfASuccessWithoutAnOutcomeIsFetched() {
    JobFixture fixture = JobFixture.running().result(1, 1).restarted(SOON);
    assertThat(fixture.lines()).containsExactly("record Resumed", "dial #1 worker 1");
    assertThat(fixture.confirmed(1).result(1, 1).outcome().status()).isEqualTo(JobStatus.SUCCEEDED);
  }

  @Test
  void jobSurvivesManyRestarts() {
    JobFixture fixture = JobFixture.running();
    for (int restart = 0; restart < 20; restart++) {
      fixture = fixture.restarted(SOON);
      assertThat(fixture.lines()).containsExactly("record Resumed", "dial #1 worker 1");
    }
    assertThat(fixture.confirmed(1).result(1, 1).outcome().status()).isEqualTo(JobStatus.SUCCEEDED);
  }

  // Time

  @Test
  void finishedResultIsAcceptedAfterTheDeadline() {
    JobFixture fixture = JobFixture.running().restarted(Duration.ofHours(1));
    fixture.now = fixture.now.plusMillis(500);
    assertThat(fixture.confirmed(1).result(1, 1).outcome().status()).isEqualTo(JobStatus.SUCCEEDED);
  }

  @Test
  void jobWhoseHandlerOverrunsItsTimeoutExpiresWithTheSearch() {
    JobFixture fixture = JobFixture.running().restarted(Duration.ofHours(1)).confirmed(1);
    while (!fixture.attempts.isOver()) {
      fixture.heartbeat(1).after(SOON);
    }
    assertThat(fixture.outcome().status()).isEqualTo(JobStatus.EXPIRED);
    assertThat(Duration.between(START, fixture.now)).isEqualTo(Duration.ofMinutes(61));
  }

  @Test
  void jobWithoutAWorkerEndsAtOnceAfterItsDeadline() {
    JobFixture fixture = JobFixture.of(3, Delivery.AT_LEAST_ONCE).restarted(Duration.ofHours(1));
    assertThat(fixture.lines()).containsExactly("record Resumed", "conclude REFUSED");
  }

  @Test
  void timeBeforeTheRestartCounts() {
    Duration away = Duration.ofSeconds(50);
    JobFixture fixture = JobFixture.running().restarted(away);
    assertThat(fixture.dial().timeLeft()).isEqualTo(fixture.spec.timeout().minus(away));
    fixture.declined(1, DeclineReason.NO_BID).during(Duration.ofHours(1));
    assertThat(Duration.between(START, fixture.now)).isEqualTo(fixture.spec.timeout());
  }

  /**
   * A job with files stays in memory. For one that returns to the store, the store's time counts.
   */
  @Test
  void clockThatWasSetBackAddsNoTime() {
    SchedulerFixture fixture = new SchedulerFixture();
    JobSpec spec = JobSamples.spec(1, 3, Delivery.AT_LEAST_ONCE);
    fixture.worker(1, 1, Duration.ofDays(2));
    JobEvent tomorrow =
        new JobEvent.Submitted(
            spec.id(), START.plus(Duration.ofDays(1)), spec, SchedulerFixture.SELF);
    fixture.handle(new SchedulerEvent.Recovered(List.of(tomorrow)));
    fixture.run(spec.timeout().minusMillis(1));
    assertThat(fixture.outcome(1)).isEmpty();
    fixture.run(Duration.ofMillis(1));
    assertThat(fixture.outcome(1)).isPresent();
  }

  // The worker is gone, or has forgotten the job

  @ParameterizedTest
  @EnumSource(DeclineReason.class)
  void jobWaitsForAnotherSlotIfTheWorkerDoesNotKnowIt(DeclineReason reason) {
    JobFixture fixture = JobFixture.running().restarted(SOON).declined(1, reason);
    assertThat(fixture.lines())
        .containsExactly(
            reason == DeclineReason.NO_CAPACITY ? "ended #1 NOT_BEGUN" : "ended #1 DECLINED");
    assertThat(fixture.isWaiting()).isTrue();
    assertThat(fixture.attempts.next.hasTried(peer(1))).as("it comes last").isTrue();
  }

  @Test
  void unreachableWorkerIsDialledForAMinuteBeforeTheJobMayMove() {
    JobFixture fixture = JobFixture.running().restarted(Duration.ZERO).untilPatienceEnds();
    assertThat(fixture.story())
        .filteredOn("dial #1 worker 1"::equals)
        .as("after 0, 250, 750 and 1750 ms, and then every two seconds")
        .hasSize(33);
    assertThat(Duration.between(START, fixture.now)).isEqualTo(Duration.ofMillis(59_750));
    assertThat(fixture.award(2).lines()).startsWith("ended #1 CONNECTION_LOST");
  }

  @Test
  void atMostOnceJobKeepsDiallingItsWorkerUntilTheJobTimeout() {
    JobSpec usual = JobSamples.spec(1, 3, Delivery.AT_MOST_ONCE);
    var options = usual.options().toBuilder().timeout(Duration.ofMinutes(5)).build();
    JobSpec spec = new JobSpec(usual.id(), usual.type(), usual.payload(), options, null, "ada");
    JobFixture fixture = JobFixture.of(spec).award(1).restarted(SOON);
    while (!fixture.attempts.isOver()) {
      fixture.whenDue();
    }
    assertThat(fixture.failure().code())
        .as("the start may be lost")
        .isEqualTo(FailureCode.POSSIBLY_STARTED);
    assertThat(Duration.between(START, fixture.now)).isEqualTo(spec.timeout());
  }

  @Test
  void atMostOnceJobIsRetriedIfItsWorkerKnowsOnlyTheBid() {
    JobFixture fixture = JobFixture.of(3, Delivery.AT_MOST_ONCE).award(1).restarted(SOON);
    assertThat(fixture.declined(1, DeclineReason.NO_CAPACITY).isWaiting()).isTrue();
    JobFixture unknown = JobFixture.of(3, Delivery.AT_MOST_ONCE).award(1).restarted(SOON);
    assertThat(unknown.declined(1, DeclineReason.NO_BID).failure().code())
        .isEqualTo(FailureCode.POSSIBLY_STARTED);
  }

  @Test
  void atMostOnceJobThatWasGivenBackBeforeItsStartIsRetried() {
    JobFixture fixture = JobFixture.of(1, Delivery.AT_MOST_ONCE).award(1).confirmed(1);
    fixture.workFailed(1, JobAttemptsTest.stopping(), false);
    assertThat(fixture.restarted(SOON).lines()).containsExactly("record Resumed");
    assertThat(fixture.restarted(SOON).isWaiting()).isTrue();
  }

  // Number of attempts

  @Test
  void earlierAttemptsAndStartsCount() {
    JobFixture fixture = JobFixture.running().whenDue().award(2).confirmed(2).whenDue().award(3);
    JobFixture later = fixture.restarted(SOON).confirmed(3).workFailed(3, true);
    assertThat(later.failure().detail()).contains("awarded 3 times and started 3 times");
  }

  @Test
  void attemptThatIsNotFoundCountsAsAStart() {
    JobFixture fixture = JobFixture.of(2, Delivery.AT_LEAST_ONCE).award(1).restarted(SOON);
    fixture.declined(1, DeclineReason.NO_BID).award(2);
    for (JobFixture each : List.of(fixture.restarted(SOON), fixture)) {
      assertThat(each.confirmed(2).workFailed(2, true).failure().code())
          .isEqualTo(FailureCode.ATTEMPTS_EXHAUSTED);
    }
  }

  @Test
  void lastAttemptIsAwaitedAlthoughItsStartIsNotRecorded() {
    JobFixture first = JobFixture.of(2, Delivery.AT_LEAST_ONCE).award(1).confirmed(1);
    JobFixture fixture =
        first.workFailed(1, true).award(2).restarted(SOON).during(Duration.ofSeconds(30));
    assertThat(fixture.wantsSlot()).as("there is no third attempt").isFalse();
    assertThat(fixture.result(2, 2).outcome().status()).isEqualTo(JobStatus.SUCCEEDED);
  }

  @Test
  void pauseAfterAFailureSurvivesARestart() {
    JobFixture fixture = JobFixture.running().workFailed(1, true).restarted(Duration.ofMillis(400));
    assertThat(
            fixture.attempts.next.mayStartAt(
                new KnownWorker(peer(1), new Reliability()), fixture.now))
        .isFalse();
    assertThat(Duration.between(START, fixture.whenDue().now)).isEqualTo(Duration.ofSeconds(1));
    assertThat(
            fixture.attempts.next.mayStartAt(
                new KnownWorker(peer(1), new Reliability()), fixture.now))
        .isTrue();
  }

  // Another requester

  @ParameterizedTest
  @EnumSource(Delivery.class)
  void successorAttachesToTheAttemptAndGetsItsResult(Delivery delivery) {
    JobFixture first = JobFixture.of(3, delivery).award(1).confirmed(1);
    JobFixture fixture = first.resumed(first.history(), OTHER, SOON);
    assertThat(fixture.lines()).containsExactly("record Resumed", "dial #1 worker 1");

    Outcome outcome = fixture.confirmed(1).result(1, 1).outcome();

    assertThat(outcome.status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(outcome.attempts()).isOne();
    assertThat(outcome.requester()).isEqualTo(peer(OTHER));
  }

  @Test
  void eachSuccessorPresentsTheTokenWithAHigherNumber() {
    JobFixture fixture = JobFixture.running();
    assertThat(fixture.dial().credential().takeOver()).isZero();
    for (int number = 1; number <= 3; number++) {
      fixture = fixture.resumed(fixture.history(), JobFixture.REQUESTER + number % 3, SOON);
      assertThat(fixture.dial().credential())
          .isEqualTo(new AwardCredential(peer(JobFixture.REQUESTER), JobFixture.token(1), number));
    }
  }

  @Test
  void awardMadeAfterATakeOverCarriesTheCredentialOfTheNewRequester() {
    JobFixture first = JobFixture.running();
    JobFixture second =
        first.resumed(first.history(), OTHER, SOON).declined(1, DeclineReason.NO_BID).award(2);
    JobFixture back = second.resumed(second.history(), JobFixture.REQUESTER, SOON);
    assertThat(back.lines()).containsExactly("record Resumed", "dial #2 worker 2");
    assertThat(back.dial().credential().awardedBy()).isEqualTo(peer(OTHER));
  }

  @Test
  void successorDialsOnlyWhenItsNumberIsDurable() {
    JobFixture first = JobFixture.running().withSlowDisk();
    JobFixture fixture = first.resumed(first.history(), OTHER, SOON);
    assertThat(fixture.lines()).containsExactly("record Resumed");
    assertThat(fixture.committed().lines()).containsExactly("dial #1 worker 1");
  }

  @Test
  void attemptIsCancelledOnlyWhenItsEndIsDurable() {
    JobFixture silent = JobFixture.running().withSlowDisk().whenDue().award(2);
    assertThat(silent.lines()).containsExactly("ended #1 HEARTBEATS_MISSED", "record Awarded");
    assertThat(silent.committed().lines())
        .containsExactly("abandon #1", "dial #2 worker 2", "payload #2");

    JobFixture cancelled = JobFixture.running().withSlowDisk().cancel();
    assertThat(cancelled.lines()).containsExactly("ended #1 CANCELLED", "conclude CANCELLED");
    assertThat(cancelled.committed().lines()).containsExactly("abandon #1");
  }

  @Test
  void dialThatHasWaitedForTheStoreGetsItsWholeTime() {
    JobFixture fixture = JobFixture.running().withSlowDisk().whenDue().award(2);
    fixture.after(fixture.config.dialTimeout().multipliedBy(2));

    assertThat(fixture.committed().lines())
        .contains("dial #2 worker 2")
        .doesNotContain("ended #2 DIAL_FAILED");
    assertThat(fixture.whenDue().lines()).containsExactly("ended #2 DIAL_FAILED");
  }

  @Test
  void atMostOnceJobWhosePayloadNeverLeftStartsElsewhere() {
    JobFixture first = JobFixture.of(1, Delivery.AT_MOST_ONCE).award(1).confirmed(1);
    JobFixture fixture = first.resumed(first.history(), OTHER, SOON);
    assertThat(fixture.declined(1, DeclineReason.NO_CAPACITY).lines())
        .containsExactly("ended #1 NOT_BEGUN");
    assertThat(fixture.restarted(SOON).isWaiting()).as("also after a restart").isTrue();
    assertThat(fixture.award(2).confirmed(2).result(2, 2).outcome().status())
        .isEqualTo(JobStatus.SUCCEEDED);
  }

  // The end was decided before the restart

  @Test
  void cancelledOrLostJobWithoutAnOutcomeIsNotRetried() {
    assertThat(JobFixture.running().cancel().restarted(SOON).outcome().status())
        .isEqualTo(JobStatus.CANCELLED);
    JobFixture lost =
        JobFixture.of(3, Delivery.AT_MOST_ONCE).award(1).confirmed(1).untilPatienceEnds();
    assertThat(lost.restarted(SOON).failure().code()).isEqualTo(FailureCode.POSSIBLY_STARTED);
  }

  @ParameterizedTest
  @EnumSource(Delivery.class)
  void finalFailureWithoutAnOutcomeEndsTheJob(Delivery delivery) {
    JobFixture failed = JobFixture.of(3, delivery).award(1).confirmed(1);
    failed.workFailed(1, delivery == Delivery.AT_MOST_ONCE);
    JobFixture fixture = failed.restarted(Duration.ofHours(1));
    assertThat(fixture.lines()).containsExactly("record Resumed", "conclude FAILED");
    assertThat(fixture.outcome()).isEqualTo(failed.outcome());
  }

  @Test
  void exhaustedJobWithoutAnOutcomeEndsAtOnce() {
    JobFixture failed =
        JobFixture.of(1, Delivery.AT_LEAST_ONCE).award(1).confirmed(1).workFailed(1, true);
    assertThat(failed.restarted(SOON).failure().code()).isEqualTo(FailureCode.ATTEMPTS_EXHAUSTED);
  }

  @Test
  void otherAttemptIsCancelledAfterAFinalFailure() {
    JobFixture fixture = JobFixture.running().whenDue().award(2).confirmed(2);
    List<JobEvent> history = withoutEnds(fixture);
    history.add(
        new JobEvent.AttemptEnded(
            fixture.spec.id(),
            fixture.now,
            fixture.attempt(1),
            AttemptEnd.WORK_FAILED,
            "bad",
            Failure.permanent(FailureCode.INPUT_REJECTED, "bad")));
    JobFixture again = fixture.resumed(history, JobFixture.REQUESTER, SOON);
    assertThat(again.lines())
        .containsExactly("record Resumed", "ended #2 CANCELLED", "conclude FAILED", "abandon #2");
    assertThat(again.failure().code()).isEqualTo(FailureCode.INPUT_REJECTED);
  }

  @Test
  void jobIsNotCancelledBecauseItsOtherAttemptDeliveredFirst() {
    JobFixture fixture = JobFixture.running().whenDue().award(2);
    JobFixture both =
        fixture.resumed(withoutEnds(fixture), JobFixture.REQUESTER, SOON).result(1, 1);
    assertThat(both.lines())
        .containsSubsequence("record AttemptStarted", "ended #2 CANCELLED", "conclude SUCCEEDED");
    JobFixture another = both.resumed(both.history(), OTHER, SOON);
    assertThat(another.lines()).containsExactly("record Resumed", "dial #1 worker 1");
    assertThat(another.declined(1, DeclineReason.NO_BID).isWaiting()).isTrue();
    assertThat(another.resumed(another.history(), OTHER, SOON).isWaiting()).isTrue();
  }

  private static List<JobEvent> withoutEnds(JobFixture fixture) {
    List<JobEvent> history = fixture.history();
    history.removeIf(JobEvent.AttemptEnded.class::isInstance);
    return history;
  }
}
