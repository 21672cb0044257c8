package io.grapevine.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.Declaration;
import io.grapevine.job.Delivery;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import java.util.EnumSet;
import org.junit.jupiter.api.Test;

/**
 * How a worker's declaration governs a job that has only general defaults, including three
 * attempts.
 */
class DeclaredOptionsTest {
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Declaration ONE_ATTEMPT = new Declaration(1, null, null, false);
  private static final Declaration AT_MOST_ONCE = new Declaration(null, null, null, true);

  @Test
  void jobEndsAfterTheDeclaredNumberOfAttempts() {
    JobFixture job = job().award(1, ONE_ATTEMPT).confirmed(1).workFailed(1, true);

    assertThat(job.failure().code()).isEqualTo(FailureCode.ATTEMPTS_EXHAUSTED);
    assertThat(Job.of(job.history()).currentOptions().maxAttempts()).isOne();
  }

  @Test
  void declaredAttemptsMayExceedTheGeneralDefault() {
    JobFixture job = job();
    for (int attempt = 1; attempt <= 4; attempt++) {
      job.award(attempt, new Declaration(4, null, null, false))
          .confirmed(attempt)
          .workFailed(attempt, true);
      job.during(Duration.ofMinutes(1));
    }

    assertThat(job.outcome().attempts()).isEqualTo(4);
  }

  @Test
  void payloadOfADeclaredAtMostOnceAttemptLeavesOnlyAfterItsStartIsDurable() {
    JobFixture job = job().award(1, AT_MOST_ONCE).withSlowDisk().confirmed(1);

    assertThat(job.story()).doesNotContain("payload #1");
    assertThat(job.committed().lines()).containsExactly("payload #1");
  }

  @Test
  void declaredAtMostOnceJobIsNotRepeatedAfterARestartOfItsRequester() {
    JobFixture job = job().award(1, AT_MOST_ONCE).confirmed(1).restarted(SECOND);

    job.declined(1, DeclineReason.NO_BID);

    assertThat(job.outcome().status()).isEqualTo(JobStatus.FAILED);
    assertThat(job.failure().retryable()).isFalse();
  }

  @Test
  void declarationOfALaterWorkerDoesNotMakeAnEarlierFailureFinal() {
    JobFixture job =
        job().award(1).confirmed(1).workFailed(1, true).award(2, AT_MOST_ONCE).confirmed(2);

    assertThat(job.restarted(SECOND).confirmed(2).result(2, 2).outcome().status())
        .isEqualTo(JobStatus.SUCCEEDED);
  }

  @Test
  void declarationOfAWorkerThatNeverStartsGovernsNothing() {
    JobFixture job = job().award(1).confirmed(1).workFailed(1, true);

    job.award(2, new Declaration(1, null, null, true)).declined(2, DeclineReason.NO_CAPACITY);

    assertThat(job.isWaiting()).isTrue();
    assertThat(Job.of(job.history()).currentOptions()).isEqualTo(job.spec.options());
  }

  @Test
  void declaredTimeoutAndBackoffEndWithTheNextWorkersAttempt() {
    JobFixture job =
        job().award(1, new Declaration(null, new BackoffPolicy(HOUR, HOUR), HOUR, false));
    assertThat(job.dial().job().options().attemptTimeout()).isEqualTo(HOUR);

    job.confirmed(1).workFailed(1, true);
    assertThat(job.history().getLast())
        .isEqualTo(new JobEvent.Deferred(job.spec.id(), job.now, job.now.plus(HOUR)));

    JobFixture later = job.restarted(HOUR).award(2);
    assertThat(later.dial().job()).isEqualTo(job.spec);
    assertThat(later.confirmed(2).workFailed(2, true).history().getLast())
        .isInstanceOf(JobEvent.AttemptEnded.class);
  }

  @Test
  void declarationStaysWithinTheLimitsOfTheRequester() {
    Duration ages = Duration.ofDays(10_000);
    Duration longest = Duration.ofHours(6);

    assertThat(new Declaration(99, new BackoffPolicy(ages, ages), ages, true).within(25))
        .isEqualTo(
            new Declaration(25, new BackoffPolicy(longest, longest), JobOptions.MAX_TIMEOUT, true));
  }

  private static JobFixture job() {
    JobSpec plain = JobSamples.spec(1, 3, Delivery.AT_LEAST_ONCE);
    JobOptions options =
        plain.options().toBuilder()
            .timeout(JobOptions.MAX_TIMEOUT)
            .attemptTimeout(Duration.ofMinutes(10))
            .declarable(EnumSet.complementOf(EnumSet.of(Declaration.Change.FEWER_ATTEMPTS)))
            .build();
    return JobFixture.of(
        new JobSpec(plain.id(), plain.type(), plain.payload(), options, null, plain.client()));
  }
}
