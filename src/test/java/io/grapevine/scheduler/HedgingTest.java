package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.peer;
import static io.grapevine.testing.JobSamples.spec;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.DeclineReason;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A second worker tries a job that takes unusually long at the first one. */
class HedgingTest {
  private static final Duration USUAL = Duration.ofSeconds(1);

  @Test
  void secondWorkerTriesWhenTheFirstIsSlow() {
    JobFixture fixture = running(Delivery.AT_LEAST_ONCE, true);
    assertThat(fixture.attempts.nextDeadline()).contains(START.plus(USUAL.multipliedBy(3)));
    assertThat(fixture.wantsSlot()).isFalse();
    assertThat(fixture.whenDue().lines()).isEmpty();
    assertThat(fixture.wantsSlot()).isTrue();
    assertThat(fixture.attempts.mayStartAt(new KnownWorker(peer(1)), fixture.now))
        .as("it has the job")
        .isFalse();
    assertThat(fixture.award(2).lines())
        .containsExactly("record Awarded", "dial #2 worker 2", "payload #2");
  }

  @Test
  void firstResultWinsAndTheOtherAttemptIsCancelled() {
    JobFixture second = hedged().result(2, 2);
    assertThat(second.lines()).startsWith("ended #1 CANCELLED", "abandon #1", "ended #2 SUCCEEDED");
    assertThat(second.outcome().worker()).isEqualTo(peer(2));
    JobFixture first = hedged().result(1, 1);
    assertThat(first.lines()).startsWith("ended #2 CANCELLED", "abandon #2");
    assertThat(first.outcome().worker()).isEqualTo(peer(1));
  }

  @Test
  void otherAttemptCountsAsAStartBeforeItsConfirmation() {
    JobFixture fixture = running(Delivery.AT_LEAST_ONCE, true).whenDue().award(2).result(1, 1);
    assertThat(fixture.lines()).startsWith("record AttemptStarted", "ended #2 CANCELLED");
  }

  @Test
  void otherAttemptContinuesWhenOneIsLost() {
    JobFixture fixture = hedged().workFailed(1, true);
    assertThat(fixture.lines()).containsExactly("ended #1 WORK_FAILED");
    assertThat(fixture.wantsSlot()).as("once is enough").isFalse();
    assertThat(fixture.result(2, 2).outcome().status()).isEqualTo(JobStatus.SUCCEEDED);
  }

  @Test
  void jobWaitsForAnotherSlotWhenBothAttemptsAreLost() {
    assertThat(hedged().declined(2, DeclineReason.NO_BID).invalidResult(1).isWaiting()).isTrue();
    assertThat(hedged().during(Duration.ofSeconds(5)).isWaiting()).as("both are silent").isTrue();
  }

  @Test
  void finalFailureOfOneAttemptEndsTheOther() {
    assertThat(hedged().workFailed(2, false).lines())
        .containsExactly(
            "ended #2 WORK_FAILED", "ended #1 CANCELLED", "abandon #1", "conclude FAILED");
  }

  @Test
  void cancellationAndDeadlineReachBothAttempts() {
    assertThat(hedged().cancel().lines()).contains("abandon #1", "abandon #2");
    JobFixture late = hedged();
    Instant deadline = START.plus(late.spec.timeout());
    while (late.now.plusSeconds(1).isBefore(deadline)) {
      late.heartbeat(1).heartbeat(2).after(Duration.ofSeconds(1));
    }
    late.now = deadline;
    assertThat(late.heartbeat(1).lines())
        .contains("ended #1 EXPIRED", "ended #2 EXPIRED", "conclude EXPIRED");
  }

  @Test
  void thirdAttemptIsNeverStarted() {
    JobFixture fixture = hedged();
    for (int beat = 0; beat < 20; beat++) {
      fixture.heartbeat(1).heartbeat(2).after(Duration.ofSeconds(1));
      assertThat(fixture.wantsSlot()).isFalse();
    }
  }

  @Test
  void hedgingNeedsARequestAndAtLeastOnceAndKnownRunTimes() {
    JobFixture unknown = JobFixture.of(job(Delivery.AT_LEAST_ONCE, true)).award(1).confirmed(1);
    for (JobFixture fixture :
        List.of(
            unknown,
            running(Delivery.AT_MOST_ONCE, true),
            running(Delivery.AT_LEAST_ONCE, false))) {
      assertThat(fixture.attempts.nextDeadline().orElseThrow())
          .isAfterOrEqualTo(START.plus(fixture.config.lease()));
    }
  }

  @Test
  void bothWorkersAreDialledAfterARestart() {
    JobFixture fixture = hedged().restarted(Duration.ofSeconds(1));
    assertThat(fixture.lines())
        .containsExactly("record Resumed", "dial #1 worker 1", "dial #2 worker 2");
    fixture.confirmed(2).declined(1, DeclineReason.NO_BID);
    assertThat(fixture.result(2, 2).outcome().status()).isEqualTo(JobStatus.SUCCEEDED);
  }

  private static JobFixture hedged() {
    return running(Delivery.AT_LEAST_ONCE, true).whenDue().award(2).confirmed(2);
  }

  /** Worker 1 has the job, and such jobs usually take one second. */
  private static JobFixture running(Delivery delivery, boolean isHedged) {
    JobFixture fixture = JobFixture.of(job(delivery, isHedged));
    Attempt earlier =
        new Attempt(new AttemptId(JobSamples.job(50), 1), peer(50), JobSamples.reservation(50));
    fixture.pool.started(earlier, JobSamples.START.minus(USUAL));
    earlier.end = AttemptEnd.SUCCEEDED;
    earlier.slotFor = Duration.ZERO;
    fixture.pool.ended(JobSamples.spec(50, 1, Delivery.AT_LEAST_ONCE), earlier, JobSamples.START);
    return fixture.award(1).confirmed(1);
  }

  private static JobSpec job(Delivery delivery, boolean isHedged) {
    JobSpec plain = spec(1, 3, delivery);
    return new JobSpec(
        plain.id(),
        plain.type(),
        plain.payload(),
        plain.options().toBuilder().delivery(delivery).hedged(isHedged).build(),
        null,
        null);
  }
}
