package io.grapevine.scheduler;

import static io.grapevine.scheduler.SchedulerFixture.SECOND;
import static io.grapevine.testing.JobSamples.ECHO;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Quarantine;
import io.grapevine.job.WaitReason;
import io.grapevine.job.WaitReason.AwaitedWorker;
import io.grapevine.job.WaitReason.Cause;
import io.grapevine.scheduler.SchedulerFixture.Machine;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The last attempt of a job that one worker has failed, and the quarantine of such a worker. */
class FailingWorkerTest {
  private static final Failure BROKEN =
      Failure.transientFailure(FailureCode.WORK_FAILED, "no encoder");
  private static final Failure REJECTED =
      Failure.permanent(FailureCode.INPUT_REJECTED, "not a video");
  private static final Failure DEFERRED = Failure.transientFailure(FailureCode.DEFERRED, "not now");
  private static final Duration LONG = Duration.ofMinutes(3);

  private final SchedulerFixture fixture = new SchedulerFixture();

  @Test
  void lastAttemptWaitsForABusyWorkerAndSaysSo() {
    healthyWorkerWithJob(LONG);
    fixture.worker(2, 1, SECOND).failing(BROKEN);
    submit(2, 2);
    fixture.run(Duration.ofMinutes(2));

    assertThat(reason(2).cause()).isEqualTo(Cause.OTHER_WORKER);
    assertThat(reason(2).workers()).extracting(AwaitedWorker::id).containsExactly(peer(1));
    fixture.run(LONG);
    assertThat(fixture.awards).containsExactly("1 at 1", "2 at 2", "2 at 2", "2 at 1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void lastAttemptWaitsAMinuteForAWorkerThatHasLeft(boolean returns) {
    fixture.lose(healthyWorkerWithJob(SECOND));
    fixture.worker(2, 1, SECOND).failing(BROKEN);
    submit(2, 2);
    fixture.run(Duration.ofSeconds(55));
    assertThat(reason(2).cause()).isEqualTo(Cause.OTHER_WORKER);

    if (returns) {
      fixture.worker(1, 1, SECOND);
    }
    fixture.run(Duration.ofSeconds(10));

    assertThat(fixture.outcome(2).map(Outcome::status))
        .contains(returns ? JobStatus.SUCCEEDED : JobStatus.FAILED);
  }

  @Test
  void lastAttemptWaitsForAWorkerThatHasLeftAfterAnIdleHour() {
    Machine healthy = healthyWorkerWithJob(SECOND);
    fixture.run(Duration.ofHours(1));
    fixture.lose(healthy);
    fixture.worker(2, 1, SECOND).failing(BROKEN);
    submit(2, 2);
    fixture.run(Duration.ofSeconds(55));

    assertThat(reason(2).cause()).isEqualTo(Cause.OTHER_WORKER);
  }

  @Test
  void lastAttemptThatWaitsHoldsUpNoOtherJob() {
    healthyWorkerWithJob(LONG);
    Machine other = fixture.worker(2, 1, SECOND).failing(BROKEN);
    submit(2, 2);
    fixture.run(Duration.ofSeconds(20));

    other.failing(null);
    submit(3, 3);
    fixture.run(Duration.ofSeconds(3));

    assertThat(fixture.awards).containsExactly("1 at 1", "2 at 2", "2 at 2", "3 at 2");
  }

  @Test
  void lastAttemptDoesNotWaitForAWorkerThatDoesNotAcceptTheJob() {
    fixture.worker(1, 1, SECOND).accepting(1);
    fixture.worker(2, 1, SECOND).failing(BROKEN);
    submit(1, 1);
    fixture.run(Duration.ofSeconds(10));

    assertThat(fixture.awards).containsExactly("1 at 2", "1 at 2", "1 at 2");
  }

  @Test
  void lastAttemptDoesNotWaitForAWorkerThatDoesMuchWorse() {
    Machine worse = fixture.worker(1, 1, SECOND).failing(REJECTED);
    submit(1, 10);
    fixture.run(SECOND);
    fixture.lose(worse);
    fixture.worker(2, 1, SECOND).failing(BROKEN);
    submit(11, 11);
    fixture.run(Duration.ofSeconds(10));

    assertThat(fixture.awards).endsWith("11 at 2", "11 at 2", "11 at 2");
  }

  @Test
  void rejectingWorkerGetsRareTrialsAndIsListedUntilOneSucceeds() {
    healthyWorkerWithJob(LONG);
    Machine rejecting = fixture.worker(2, 1, SECOND).failing(REJECTED);
    submit(2, 50);
    fixture.run(Duration.ofSeconds(90));

    assertThat(fixture.awardsByWorker()).as("three jobs and six trials").containsEntry(2, 9L);
    assertThat(fixture.scheduler.quarantines())
        .containsExactly(new Quarantine(peer(2), ECHO, job(10), "not a video"));
    assertThat(reason(50).cause()).isEqualTo(Cause.BUSY);

    rejecting.failing(null);
    fixture.run(Duration.ofMinutes(1));
    assertThat(fixture.scheduler.quarantines()).isEmpty();
  }

  @Test
  void lastAttemptIsNotUsedToProbeEitherOfTwoBrokenWorkers() {
    healthyWorkerWithJob(LONG);
    fixture.worker(2, 1, SECOND).failing(BROKEN);
    fixture.worker(3, 1, SECOND).failing(BROKEN);
    submit(2, 9);
    fixture.run(LONG.multipliedBy(10));

    assertThat(fixture.succeeded()).isEqualTo(9);
  }

  @Test
  void quarantineOfANewcomerEndsTenMinutesAfterTheHealthyWorkerHasLeft() {
    fixture.lose(healthyWorkerWithJob(SECOND));
    fixture.worker(2, 1, SECOND).failing(REJECTED);
    submit(2, 50);
    fixture.run(Duration.ofSeconds(595));
    assertThat(reason(50).cause()).isEqualTo(Cause.QUARANTINE);

    fixture.run(Duration.ofSeconds(10));
    assertThat(fixture.outcome(50)).isPresent();
    assertThat(fixture.scheduler.quarantines()).isEmpty();
  }

  @Test
  void quarantineEndsTenMinutesAfterTheOtherWorkerHasSucceededDuringTheFailures() {
    Machine laptop = healthyWorkerWithJob(Duration.ofSeconds(30));
    fixture.run(Duration.ofSeconds(30));
    submit(2, 2);
    fixture.run(SECOND);
    Machine desktop = fixture.worker(2, 1, SECOND);
    submit(3, 3);
    fixture.run(Duration.ofSeconds(10));
    assertThat(fixture.awards).containsExactly("1 at 1", "2 at 1", "3 at 2");
    desktop.failing(REJECTED);
    laptop.declining();
    submit(4, 50);
    fixture.run(Duration.ofSeconds(25));
    fixture.lose(laptop);

    fixture.run(Duration.ofMinutes(9));
    assertThat(reason(50).cause()).isEqualTo(Cause.QUARANTINE);
    fixture.run(Duration.ofMinutes(2));
    assertThat(fixture.outcome(50)).isPresent();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void quarantineEndsBesideAWorkerThatOnlyBids(boolean declines) {
    Machine unwilling = healthyWorkerWithJob(SECOND);
    if (declines) {
      unwilling.declining();
    } else {
      unwilling.failing(DEFERRED);
    }
    fixture.worker(2, 1, SECOND).failing(REJECTED);
    submit(2, 50);
    fixture.run(Duration.ofMinutes(11));

    assertThat(fixture.outcome(50)).isPresent();
  }

  @Test
  void quarantineLastsWhileAWorkerThatHasDeferredOnceRunsALongJob() {
    Machine healthy = fixture.worker(1, 1, Duration.ofHours(1)).failing(DEFERRED);
    submit(1, 1);
    fixture.run(Duration.ofMillis(500));
    healthy.failing(null);
    fixture.run(Duration.ofSeconds(5));
    fixture.worker(2, 1, SECOND).failing(REJECTED);
    submit(2, 50);
    fixture.run(Duration.ofMinutes(30));

    assertThat(fixture.outcome(50)).isEmpty();
  }

  @Test
  void deferredLastAttemptsDoNotBlockTheTrialJobOfAQuarantinedWorker() {
    fixture.lose(healthyWorkerWithJob(SECOND));
    Machine newcomer = fixture.worker(2, 1, SECOND).failing(BROKEN);
    submit(2, 3);
    fixture.run(Duration.ofMinutes(2));

    newcomer.failing(null);
    submit(4, 4);
    fixture.run(Duration.ofSeconds(20));

    assertThat(fixture.succeeded()).isEqualTo(4);
  }

  @Test
  void quarantineIgnoresAnAbsentWorkerThatDoesNotSuitTheJob() {
    Machine healthy = healthyWorkerWithJob(SECOND);
    healthy.accepting(1);
    fixture.run(LONG);
    submit(2, 50);
    fixture.run(SECOND);
    fixture.lose(healthy);
    fixture.worker(2, 1, SECOND).failing(REJECTED);
    fixture.run(Duration.ofSeconds(20));
    assertThat(fixture.outcome(50)).isPresent();
  }

  @Test
  void workerThatHasSucceededIsNotComparedWithOneThatHasNot() {
    Machine proven = healthyWorkerWithJob(SECOND);
    fixture.worker(2, 1, LONG);
    fixture.disconnect(proven);
    submit(2, 2);
    fixture.run(Duration.ofSeconds(10));
    assertThat(fixture.awards).endsWith("2 at 2");

    fixture.reconnect(proven.failing(REJECTED));
    submit(3, 50);
    fixture.run(Duration.ofSeconds(20));
    assertThat(fixture.outcome(50)).isPresent();
    assertThat(fixture.scheduler.quarantines()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void lastAttemptWaitsAMinuteForAWorkerThatBidsButNeverStarts(boolean declines) {
    Machine unwilling = fixture.worker(1, 1, SECOND);
    if (declines) {
      unwilling.declining();
    } else {
      unwilling.failing(DEFERRED);
    }
    Machine flaky = fixture.worker(2, 1, SECOND).failing(BROKEN);
    submit(1, 1);
    fixture.run(Duration.ofSeconds(55));
    assertThat(fixture.awardsByWorker()).containsEntry(2, 2L);

    flaky.failing(null);
    fixture.run(Duration.ofSeconds(25));
    assertThat(fixture.succeeded()).isOne();
  }

  @Test
  void lastAttemptsNameTheQuarantineWhileTheOtherWorkerOnlyDeclines() {
    healthyWorkerWithJob(SECOND).declining();
    fixture.worker(2, 1, SECOND).failing(BROKEN);
    var options = JobSamples.OPTIONS.toBuilder().timeout(Duration.ofDays(2)).maxAttempts(2).build();
    for (int number = 2; number <= 30; number++) {
      fixture.submit(
          new JobSpec(job(number), ECHO, JobSamples.content("clip"), options, null, "ada"));
    }
    fixture.run(Duration.ofMinutes(2));

    for (int number = 2; number <= 30; number++) {
      assertThat(reason(number).cause()).as("job %d", number).isEqualTo(Cause.QUARANTINE);
    }
  }

  @Test
  void quarantinedWorkerGetsNoExtraTrialJobByReconnecting() {
    healthyWorkerWithJob(Duration.ofHours(1));
    Machine broken = fixture.worker(2, 1, SECOND).failing(REJECTED);
    submit(2, 50);
    fixture.run(Duration.ofMinutes(10));
    Long before = fixture.awardsByWorker().get(2);

    fixture.lose(broken);
    fixture.worker(2, 1, SECOND).failing(REJECTED);
    fixture.run(Duration.ofMinutes(1));

    assertThat(fixture.awardsByWorker()).containsEntry(2, before);
  }

  @Test
  void repairedWorkerGetsLastAttemptsTenMinutesAfterTheOtherOneHasLeft() {
    fixture.lose(healthyWorkerWithJob(SECOND));
    Machine broken = fixture.worker(2, 1, SECOND).failing(BROKEN);
    submit(2, 3);
    fixture.run(Duration.ofMinutes(2));
    broken.failing(null);

    fixture.run(Duration.ofMinutes(7));
    assertThat(fixture.succeeded()).isOne();
    fixture.run(Duration.ofMinutes(2));
    assertThat(fixture.succeeded()).isEqualTo(3);
  }

  @Test
  void absentWorkerStillCountsAsHealthyIfOnlyItsLastJobsFailed() {
    Machine laptop = healthyWorkerWithJob(Duration.ofSeconds(30));
    fixture.worker(2, 1, SECOND).failing(REJECTED);
    submit(2, 6);
    fixture.run(Duration.ofMinutes(1));
    laptop.failing(REJECTED);
    submit(7, 8);
    fixture.run(Duration.ofSeconds(5));
    assertThat(fixture.awardsByWorker().get(1)).isGreaterThan(1);

    fixture.lose(laptop);
    submit(9, 50);
    fixture.run(Duration.ofMinutes(9));

    assertThat(fixture.outcome(50)).isEmpty();
  }

  @Test
  void jobsReturnedByAStoppingWorkerDoNotCountTowardsQuarantine() {
    healthyWorkerWithJob(LONG);
    fixture
        .worker(2, 1, SECOND)
        .failing(Failure.transientFailure(FailureCode.WORKER_STOPPING, "stopping"));
    submit(2, 20);
    fixture.run(Duration.ofSeconds(30));
    assertThat(fixture.awardsByWorker().get(2)).isGreaterThan(15);
    assertThat(fixture.scheduler.quarantines()).isEmpty();
  }

  /** Adds worker 1, gives it job 1, and lets two seconds pass. */
  private Machine healthyWorkerWithJob(Duration runTime) {
    Machine healthy = fixture.worker(1, 1, runTime);
    submit(1, 1);
    fixture.run(Duration.ofSeconds(2));
    return healthy;
  }

  private void submit(int first, int last) {
    var options = JobSamples.OPTIONS.toBuilder().timeout(Duration.ofDays(2)).maxAttempts(3);
    for (int number = first; number <= last; number++) {
      fixture.submit(
          new JobSpec(job(number), ECHO, JobSamples.content("clip"), options.build(), null, "ada"));
    }
  }

  private WaitReason reason(int job) {
    return fixture.waitReason(job).orElseThrow();
  }
}
