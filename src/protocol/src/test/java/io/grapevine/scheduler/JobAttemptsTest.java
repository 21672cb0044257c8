package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.testing.JobSamples.peer;
import static io.grapevine.testing.JobSamples.spec;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEffect.SendPayload;
import io.grapevine.scheduler.attempt.AttemptBudget;
import io.grapevine.scheduler.market.KnownWorker;
import io.grapevine.scheduler.market.Reliability;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How attempts end, and what follows from it. */
class JobAttemptsTest {
  private static final Duration LIMIT = Duration.ofSeconds(7);

  // Results

  @Test
  void resultIsAcknowledgedAndEndsTheJob() {
    JobFixture fixture = JobFixture.running().result(1, 1);
    assertThat(fixture.lines())
        .containsExactly("ended #1 SUCCEEDED", "conclude SUCCEEDED", "acknowledge #1");
    assertThat(fixture.outcome().worker()).isEqualTo(peer(1));
    assertThat(fixture.outcome().attempts()).isEqualTo(1);
    assertThat(fixture.result()).isEqualTo(content("result"));
  }

  @Test
  void firstResultWinsEvenFromAnAttemptThatWasGivenUp() {
    JobFixture fixture = JobFixture.running().whenDue().award(2).confirmed(2).result(1, 1);
    assertThat(fixture.lines())
        .containsExactly(
            "ended #2 CANCELLED",
            "ended #1 SUCCEEDED",
            "conclude SUCCEEDED",
            "abandon #2",
            "acknowledge #1");
    assertThat(fixture.outcome().worker()).isEqualTo(peer(1));
  }

  @Test
  void receiptOfAnotherWorkerIsAnInvalidResult() {
    assertThat(JobFixture.running().result(1, 2).lines()).startsWith("ended #1 INVALID_RESULT");
  }

  @ParameterizedTest
  @ValueSource(longs = {59_999, 60_000, 70_000})
  void lateResultIsAccepted(long millis) {
    JobFixture fixture = JobFixture.running();
    fixture.now = START.plusMillis(millis);
    assertThat(fixture.result(1, 1).outcome().status()).isEqualTo(JobStatus.SUCCEEDED);
  }

  @Test
  void invalidResultAfterTheDeadlineExpiresTheJob() {
    JobFixture fixture = JobFixture.running();
    fixture.now = START.plus(fixture.spec.timeout());
    assertThat(fixture.result(1, 2).lines())
        .containsExactly("ended #1 INVALID_RESULT", "conclude EXPIRED", "abandon #1");
    assertThat(fixture.outcome().worker()).isEqualTo(peer(1));
  }

  // Lost workers

  @Test
  void jobOfALostWorkerWaitsForTheNextSlot() {
    record Loss(String end, boolean isAbandoned, Consumer<JobFixture> event) {}
    List<Loss> losses =
        List.of(
            new Loss("INVALID_RESULT", true, fixture -> fixture.invalidResult(1)),
            new Loss("WORK_FAILED", false, fixture -> fixture.workFailed(1, true)),
            new Loss("DECLINED", false, fixture -> fixture.declined(1, DeclineReason.INVALID)));
    for (Loss loss : losses) {
      JobFixture fixture = JobFixture.running();
      loss.event().accept(fixture);
      assertThat(fixture.lines()).startsWith("ended #1 " + loss.end());
      assertThat(fixture.lines().contains("abandon #1")).isEqualTo(loss.isAbandoned());
      assertThat(fixture.award(2).lines())
          .containsExactly("record Awarded", "dial #2 worker 2", "payload #2");
    }
  }

  @Test
  void workerThatDoesNotAnswerADialIsGivenUp() {
    JobFixture fixture = JobFixture.dialing().after(Duration.ofMillis(2_999));
    assertThat(fixture.lines()).isEmpty();
    assertThat(fixture.after(Duration.ofMillis(1)).lines())
        .containsExactly("ended #1 DIAL_FAILED", "abandon #1");
    assertThat(fixture.isWaiting()).isTrue();
  }

  @Test
  void heartbeatsRenewTheLease() {
    JobFixture fixture = JobFixture.running();
    for (int beat = 0; beat < 5; beat++) {
      fixture.after(Duration.ofSeconds(4)).heartbeat(1);
      assertThat(fixture.attempts.nextDeadline()).contains(fixture.now.plusSeconds(5));
    }
    assertThat(fixture.after(Duration.ofSeconds(5)).wantsSlot()).isTrue();
  }

  @Test
  void progressThatCameTooSoonIsRecordedLater() {
    JobFixture fixture = JobFixture.running().progress(1, 10).progress(1, 20);
    assertThat(fixture.lines()).isEmpty();
    fixture.after(Duration.ofSeconds(1)).heartbeat(1).heartbeat(1);
    assertThat(
            fixture.history().stream()
                .filter(JobEvent.ProgressReported.class::isInstance)
                .map(event -> ((JobEvent.ProgressReported) event).progress().percent()))
        .containsExactly(10, 20);
  }

  @Test
  void eventsOfEndedOrUnknownAttemptsChangeNothing() {
    JobFixture fixture = JobFixture.running().whenDue().award(2);
    assertThat(fixture.confirmed(1).lines()).isEmpty();
    assertThat(fixture.heartbeat(1).lines()).isEmpty();
    assertThat(fixture.workFailed(1, false).lines()).isEmpty();
    assertThat(fixture.connectionLost(1).lines()).isEmpty();
    assertThat(fixture.result(7, 7).lines()).isEmpty();
  }

  @Test
  void earlyTimersAreHarmless() {
    for (JobFixture fixture : List.of(JobFixture.dialing(), JobFixture.running())) {
      Optional<Instant> due = fixture.attempts.nextDeadline();
      assertThat(fixture.after(Duration.ofMillis(10)).lines()).isEmpty();
      assertThat(fixture.attempts.nextDeadline()).isEqualTo(due);
    }
  }

  // Number of attempts

  @Test
  void startsCountAsAttemptsAndDialsDoNot() {
    JobFixture fixture = JobFixture.of(1, Delivery.AT_LEAST_ONCE).award(1).dialFailed(1);
    fixture.award(2).declined(2, DeclineReason.NO_CAPACITY).award(3).confirmed(3).result(3, 3);
    assertThat(fixture.outcome().status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(fixture.outcome().attempts()).isEqualTo(3);
  }

  @Test
  void jobFailsWhenAttemptsAreUsedUp() {
    JobFixture fixture = JobFixture.of(2, Delivery.AT_LEAST_ONCE).award(1).confirmed(1).whenDue();
    fixture.award(2).confirmed(2).workFailed(2, true);
    assertThat(fixture.failure().code()).isEqualTo(FailureCode.ATTEMPTS_EXHAUSTED);
    assertThat(fixture.failure().detail())
        .contains("awarded 2 times and started 2 times", "it broke", "HEARTBEATS_MISSED");
    assertThat(fixture.outcome().worker()).isEqualTo(peer(2));
  }

  @Test
  void jobFailsWhenDialsAreUsedUp() {
    JobFixture fixture = JobFixture.of(1, Delivery.AT_LEAST_ONCE);
    for (int dial = 1; dial <= AttemptBudget.MAX_UNCHARGED; dial++) {
      fixture.untilPatienceEnds().award(dial).declined(dial, DeclineReason.NO_CAPACITY);
    }
    assertThat(fixture.failure().code()).isEqualTo(FailureCode.ATTEMPTS_EXHAUSTED);
  }

  @Test
  void awardsWithoutAnAnswerUseUpNeitherAttemptsNorDials() {
    for (Delivery delivery : List.of(Delivery.AT_LEAST_ONCE, Delivery.AT_MOST_ONCE)) {
      JobFixture fixture = JobFixture.of(2, delivery);
      for (int dial = 1; dial <= 48; dial++) {
        fixture.award(dial).dialFailed(dial);
      }
      assertThat(fixture.isWaiting()).isTrue();
    }
  }

  @Test
  void payloadWaitsForTheConfirmationAfterAnAwardWithoutAnAnswer() {
    JobFixture fixture = JobFixture.dialing().whenDue().award(2);
    assertThat(fixture.lines()).containsExactly("record Awarded", "dial #2 worker 2");
  }

  @Test
  void payloadOfAJobWithOneAttemptWaitsForTheConfirmation() {
    JobFixture fixture = JobFixture.of(1, Delivery.AT_LEAST_ONCE).award(1);
    assertThat(fixture.lines()).containsExactly("record Awarded", "dial #1 worker 1");
  }

  @Test
  void workerThatCannotBeReachedPausesForLongerEachTime() {
    JobFixture fixture = JobFixture.of(3, Delivery.AT_LEAST_ONCE);
    List<Long> pauses = new ArrayList<>();
    for (int dial = 1; dial <= 4; dial++) {
      fixture.award(1).dialFailed(dial);
      Instant failedAt = fixture.now;
      assertThat(
              fixture.attempts.next.mayStartAt(
                  new KnownWorker(peer(1), new Reliability()), failedAt))
          .isFalse();
      assertThat(
              fixture.attempts.next.mayStartAt(
                  new KnownWorker(peer(2), new Reliability()), failedAt))
          .isTrue();
      pauses.add(Duration.between(failedAt, fixture.whenDue().now).toMillis());
    }
    assertThat(pauses).containsExactly(50L, 100L, 200L, 400L);
  }

  // Payload

  @Test
  void smallPayloadIsSentBeforeTheConfirmation() {
    JobFixture fixture = JobFixture.of(sized(SendPayload.MAX_EARLY_SIZE)).award(1);
    assertThat(fixture.lines()).containsExactly("record Awarded", "dial #1 worker 1", "payload #1");
    assertThat(fixture.confirmed(1).lines()).containsExactly("record AttemptStarted");
  }

  @Test
  void largePayloadWaitsForTheConfirmation() {
    JobFixture fixture = JobFixture.of(sized(SendPayload.MAX_EARLY_SIZE + 1)).award(1);
    assertThat(fixture.lines()).containsExactly("record Awarded", "dial #1 worker 1");
    assertThat(fixture.confirmed(1).lines()).containsExactly("record AttemptStarted", "payload #1");
  }

  @Test
  void unconfirmedWorkerWithThePayloadCountsAsAStart() {
    List<Consumer<JobFixture>> silences =
        List.of(
            fixture -> fixture.connectionLost(1),
            fixture -> fixture.invalidResult(1),
            fixture -> fixture.declined(1, DeclineReason.ALREADY_ENDED));
    for (Consumer<JobFixture> silence : silences) {
      JobFixture fixture = JobFixture.of(2, Delivery.AT_LEAST_ONCE).award(1);
      silence.accept(fixture);
      assertThat(fixture.lines()).startsWith("record AttemptStarted");
      fixture.award(2).confirmed(2).workFailed(2, true);
      assertThat(fixture.failure().detail()).contains("awarded 2 times and started 2 times");
    }
  }

  // At most once

  @Test
  void payloadOfAnAtMostOnceJobWaitsForTheConfirmation() {
    JobFixture fixture = JobFixture.of(3, Delivery.AT_MOST_ONCE).award(1);
    assertThat(fixture.lines()).doesNotContain("payload #1");
    assertThat(fixture.confirmed(1).lines()).containsExactly("record AttemptStarted", "payload #1");
  }

  @Test
  void atMostOnceJobIsNotRetriedAfterALostWorker() {
    List<Consumer<JobFixture>> losses =
        List.of(
            fixture -> fixture.connectionLost(1).untilPatienceEnds(),
            JobFixture::untilPatienceEnds,
            fixture -> fixture.invalidResult(1),
            fixture -> fixture.declined(1, DeclineReason.ALREADY_ENDED),
            fixture -> fixture.declined(1, DeclineReason.NO_BID),
            fixture -> fixture.workFailed(1, stopping(), true));
    for (Consumer<JobFixture> loss : losses) {
      JobFixture fixture = JobFixture.of(3, Delivery.AT_MOST_ONCE).award(1).confirmed(1);
      loss.accept(fixture);
      assertThat(fixture.failure().code()).isEqualTo(FailureCode.POSSIBLY_STARTED);
      assertThat(fixture.failure().retryable()).isFalse();
      assertThat(fixture.outcome().worker()).isEqualTo(peer(1));
    }
  }

  @Test
  void atMostOnceJobThatFailedIsNotRetryable() {
    JobFixture fixture = JobFixture.of(3, Delivery.AT_MOST_ONCE).award(1).confirmed(1);
    assertThat(fixture.workFailed(1, true).failure().code()).isEqualTo(FailureCode.WORK_FAILED);
    assertThat(fixture.failure().retryable()).isFalse();
  }

  @Test
  void atMostOnceJobIsRetriedIfNoWorkerStarted() {
    List<Consumer<JobFixture>> losses =
        List.of(
            fixture -> fixture.declined(1, DeclineReason.NO_CAPACITY),
            fixture -> fixture.declined(1, DeclineReason.SHUTTING_DOWN),
            fixture -> fixture.dialFailed(1),
            JobFixture::whenDue,
            fixture -> fixture.confirmed(1).workFailed(1, stopping(), false));
    for (Consumer<JobFixture> loss : losses) {
      JobFixture fixture = JobFixture.of(3, Delivery.AT_MOST_ONCE).award(1);
      loss.accept(fixture);
      assertThat(fixture.award(2).lines()).contains("dial #2 worker 2");
    }
  }

  @Test
  void atMostOnceJobThatIsGivenBackBeforeTheConfirmationIsRetried() {
    JobFixture fixture = JobFixture.of(1, Delivery.AT_MOST_ONCE).award(1);
    assertThat(fixture.workFailed(1, false).lines())
        .as("it cannot fail without its payload")
        .isEmpty();
    assertThat(fixture.workFailed(1, stopping(), false).isWaiting()).isTrue();
  }

  @Test
  void atMostOnceJobIsRetriedIfItsConnectionBreaksBeforeThePayload() {
    JobFixture fixture = JobFixture.of(1, Delivery.AT_MOST_ONCE).award(1);
    assertThat(fixture.connectionLost(1).isWaiting()).isTrue();
  }

  // Time for one attempt

  @Test
  void workerThatIsHeardAppliesTheTimeoutItself() {
    JobFixture fixture = JobFixture.of(limited()).award(1).confirmed(1);
    assertThat(fixture.dial().timeLeft()).isEqualTo(LIMIT);
    while (fixture.now.isBefore(START.plus(LIMIT).plusSeconds(3))) {
      assertThat(fixture.after(Duration.ofSeconds(1)).lines()).isEmpty();
      fixture.heartbeat(1);
    }

    Failure late = Failure.transientFailure(FailureCode.DEADLINE_EXCEEDED, "late").with("line 7");

    assertThat(fixture.workFailed(1, late, true).lines())
        .containsExactly("ended #1 TIMED_OUT", "abandon #1");
    assertThat(((JobEvent.AttemptEnded) fixture.history().getLast()).verdict())
        .isEqualTo(Failure.timedOut(LIMIT).with("line 7"));
    assertThat(fixture.isWaiting()).isTrue();
  }

  @Test
  void resultThatWaitedForTheRequesterIsAcceptedAfterTheTimeout() {
    JobFixture fixture = JobFixture.of(limited()).award(1).confirmed(1);
    fixture = fixture.restarted(Duration.ofSeconds(20)).confirmed(1);
    assertThat(fixture.attempts.nextDeadline()).contains(fixture.now.plus(fixture.config.lease()));
    assertThat(fixture.result(1, 1).outcome().status()).isEqualTo(JobStatus.SUCCEEDED);
  }

  @Test
  void jobOfAStoppingWorkerWaitsForAnotherSlotAtOnce() {
    JobFixture fixture = JobFixture.running().workFailed(1, stopping(), true);
    assertThat(fixture.lines()).containsExactly("ended #1 HANDED_BACK");
    assertThat(fixture.isWaiting()).isTrue();
  }

  @Test
  void handedBackAttemptIsNotCountedEvenAfterARestart() {
    JobFixture fixture = JobFixture.of(1, Delivery.AT_LEAST_ONCE).award(1).confirmed(1);
    assertThat(fixture.workFailed(1, stopping(), true).isWaiting()).isTrue();

    fixture = fixture.restarted(Duration.ofSeconds(1)).award(2).confirmed(2).workFailed(2, true);
    assertThat(fixture.failure().code()).isEqualTo(FailureCode.ATTEMPTS_EXHAUSTED);
  }

  @Test
  void handedBackAttemptEndsAJobThatRunsAtMostOnce() {
    JobFixture fixture = JobFixture.of(3, Delivery.AT_MOST_ONCE).award(1).confirmed(1);
    assertThat(fixture.workFailed(1, stopping(), true).outcome().status())
        .isEqualTo(JobStatus.FAILED);
  }

  @Test
  void stackTraceStaysOutOfThePublishedOutcome() {
    Failure failure = new Failure(FailureCode.WORK_FAILED, "broken", false).with("at Shop.java");
    assertThat(JobFixture.running().workFailed(1, failure, true).failure().stackTrace()).isNull();
  }

  @Test
  void attemptThatNeverBeganIsNoStart() {
    JobFixture fixture = JobFixture.of(1, Delivery.AT_LEAST_ONCE).award(1).confirmed(1);
    fixture.workFailed(1, stopping(), false).award(2).confirmed(2).workFailed(2, true);
    assertThat(fixture.failure().code()).isEqualTo(FailureCode.ATTEMPTS_EXHAUSTED);
  }

  // Ends

  @Test
  void finalFailureEndsTheJobAtOnce() {
    JobFixture fixture = JobFixture.running().workFailed(1, false);
    assertThat(fixture.lines()).containsExactly("ended #1 WORK_FAILED", "conclude FAILED");
    assertThat(fixture.failure().code()).isEqualTo(FailureCode.WORK_FAILED);
    assertThat(fixture.outcome().worker()).isEqualTo(peer(1));
  }

  @Test
  void cancellationAbandonsTheAttempt() {
    JobFixture fixture = JobFixture.running().cancel();
    assertThat(fixture.lines())
        .containsExactly("ended #1 CANCELLED", "conclude CANCELLED", "abandon #1");
    assertThat(fixture.failure().detail()).isEqualTo("changed my mind");
  }

  @Test
  void jobExpiresWhileAWorkerHasIt() {
    JobFixture fixture = JobFixture.running();
    while (!fixture.attempts.isOver()) {
      fixture.heartbeat(1).after(Duration.ofSeconds(4));
    }
    assertThat(fixture.lines())
        .containsExactly("ended #1 EXPIRED", "conclude EXPIRED", "abandon #1");
    assertThat(fixture.now).isEqualTo(START.plus(fixture.spec.timeout()));
    assertThat(fixture.failure().code()).isEqualTo(FailureCode.DEADLINE_EXCEEDED);
  }

  @Test
  void eventAtTheDeadlineExpiresTheJob() {
    JobFixture fixture = JobFixture.dialing();
    fixture.now = START.plus(fixture.spec.timeout());
    assertThat(fixture.confirmed(1).outcome().status()).isEqualTo(JobStatus.EXPIRED);
  }

  @Test
  void jobWithoutAWorkerSaysWhyAtItsDeadline() {
    JobFixture lonely = JobFixture.of(3, Delivery.AT_LEAST_ONCE).whenDue();
    assertThat(lonely.outcome().status()).isEqualTo(JobStatus.REFUSED);
    assertThat(lonely.failure().code()).isEqualTo(FailureCode.NO_WORKERS);

    JobFixture unsuitable = JobFixture.of(3, Delivery.AT_LEAST_ONCE);
    unsuitable.refused(1, RefusalReason.UNSUITABLE).whenDue();
    assertThat(unsuitable.lines()).containsExactly("record BidRefused", "conclude REFUSED");
    assertThat(unsuitable.failure().detail()).contains("no gpu");

    JobFixture busy = JobFixture.of(3, Delivery.AT_LEAST_ONCE);
    busy.registry.worker(peer(1)).busy(1, START.plusSeconds(58));
    assertThat(busy.whenDue().outcome().status()).isEqualTo(JobStatus.EXPIRED);
    assertThat(busy.failure().detail()).contains("busy");
  }

  @Test
  void jobForAnAbsentWorkerFailsWithNoWorkersEvenIfAnotherWorkerIsBusy() {
    JobFixture fixture = JobFixture.of(preferring(null, Set.of(peer(2))));
    fixture.registry.worker(peer(1)).busy(1, START.plusSeconds(58));
    assertThat(fixture.whenDue().failure().code()).isEqualTo(FailureCode.NO_WORKERS);
  }

  @Test
  void finishedJobIgnoresFurtherEvents() {
    JobFixture fixture = JobFixture.running().result(1, 1);
    assertThat(fixture.result(1, 1).lines()).isEmpty();
    assertThat(fixture.cancel().lines()).isEmpty();
    assertThat(fixture.after(Duration.ofHours(1)).lines()).isEmpty();
    assertThat(fixture.attempts.nextDeadline()).isEmpty();
    assertThat(fixture.wantsSlot()).isFalse();
  }

  @Test
  void workerThatOnlyDeclinedComesBeforeTheOneThatFailed() {
    JobFixture fixture = JobFixture.dialing().declined(1, DeclineReason.NO_CAPACITY);

    fixture.award(2).confirmed(2).workFailed(2, true);

    assertThat(fixture.attempts.next.hasTried(peer(1))).isFalse();
    assertThat(fixture.attempts.next.hasTried(peer(2))).isTrue();
  }

  static Failure stopping() {
    return Failure.transientFailure(FailureCode.WORKER_STOPPING, "it is about to stop");
  }

  private static JobSpec sized(int bytes) {
    return spec(1, 3, Delivery.AT_LEAST_ONCE)
        .withPayload(Content.of("text/plain", new byte[bytes]));
  }

  private static JobSpec limited() {
    return preferring(LIMIT, Set.of());
  }

  static JobSpec preferring(@Nullable Duration attemptTimeout, Set<PeerId> workers) {
    JobSpec plain = spec(1, 3, Delivery.AT_LEAST_ONCE);
    return new JobSpec(
        plain.id(),
        plain.type(),
        plain.payload(),
        plain.options().toBuilder().attemptTimeout(attemptTimeout).workers(workers).build(),
        null,
        "ada");
  }
}
