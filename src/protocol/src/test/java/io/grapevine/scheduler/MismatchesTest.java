package io.grapevine.scheduler;

import static io.grapevine.scheduler.SchedulerFixture.SECOND;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.scheduler.attempt.Mismatches;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Workers of one type with different schemas, as during a rolling deployment. */
class MismatchesTest {
  private static final Duration ENOUGH = Duration.ofSeconds(15);

  private final SchedulerFixture fixture = new SchedulerFixture();

  @ParameterizedTest
  @EnumSource(names = {"AT_LEAST_ONCE", "AT_MOST_ONCE"})
  void rejectedJobWaitsForABusyWorkerWithAnotherSchemaAndSpendsNoAttempt(Delivery delivery) {
    fixture.worker(1, 1, Duration.ofSeconds(6)).withSchema("new");
    fixture.submit(1);
    fixture.run(SECOND);
    rejecting(2, "old");

    fixture.submit(JobSamples.spec(2, 1, delivery));
    fixture.run(ENOUGH);

    assertThat(fixture.awards).containsExactly("1 at 1", "2 at 2", "2 at 1");
    assertThat(outcome(2).status()).isEqualTo(JobStatus.SUCCEEDED);
  }

  @Test
  void jobFailsOnceEachSchemaHasRejectedItOnce() {
    rejecting(1, "old");
    rejecting(2, "old");
    rejecting(3, "new");

    fixture.submit(1);
    fixture.run(ENOUGH);

    assertThat(fixture.awards).hasSize(2).containsOnlyOnce("1 at 3");
    assertThat(outcome(1).failure())
        .returns(FailureCode.INPUT_REJECTED, Failure::code)
        .returns(false, Failure::retryable);
  }

  @Test
  void rejectedJobWaitsForItsOnlyWorkerToReturnWithAnotherSchema() {
    SchedulerFixture.Machine old = rejecting(1, "old");
    fixture.submit(1);
    fixture.run(Duration.ofMillis(500));

    fixture.lose(old);
    fixture.run(Duration.ofSeconds(3));
    fixture.worker(1, 1, SECOND).withSchema("new");
    fixture.run(ENOUGH);

    assertThat(fixture.awards).containsExactly("1 at 1", "1 at 1");
    assertThat(outcome(1).status()).isEqualTo(JobStatus.SUCCEEDED);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void rejectedJobWaitsSomeMinutesForTheSchemaOfALostWorker(boolean isReplaced) {
    SchedulerFixture.Machine upgraded = fixture.worker(1, 1, SECOND).withSchema("new");
    var options = JobSamples.OPTIONS.toBuilder().timeout(Duration.ofHours(1)).build();
    fixture.submit(
        new JobSpec(
            JobSamples.job(1), JobSamples.ECHO, JobSamples.content("page"), options, null, "ada"));
    fixture.run(Duration.ofMillis(500));
    fixture.lose(upgraded);
    rejecting(2, "old");
    fixture.run(Duration.ofMinutes(1));

    if (isReplaced) {
      fixture.worker(3, 1, SECOND).withSchema("new");
    }
    fixture.run(Mismatches.LOST_WORKER_GRACE);

    assertThat(outcome(1).status()).isEqualTo(isReplaced ? JobStatus.SUCCEEDED : JobStatus.FAILED);
  }

  @Test
  void rejectionIsRememberedAfterARestart() {
    JobFixture job =
        JobFixture.running().workFailed(1, Failure.mismatch("old", "no"), true).restarted(SECOND);

    assertThat(job.isWaiting()).isTrue();
    assertThat(job.attempts.next.awaitsOtherSchema()).isTrue();
  }

  private SchedulerFixture.Machine rejecting(int worker, String schema) {
    return fixture
        .worker(worker, 1, SECOND)
        .withSchema(schema)
        .failing(Failure.mismatch(schema, "size is missing"));
  }

  private Outcome outcome(int job) {
    JobEvent last = requireNonNull(fixture.store.get(JobSamples.job(job))).getLast();
    assertThat(last).isInstanceOf(JobEvent.Concluded.class);
    return ((JobEvent.Concluded) last).outcome();
  }
}
