package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.spec;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.WaitReason;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** When a job is tried again after its work has failed. */
class RetryTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final SchedulerFixture fixture = new SchedulerFixture();

  @Test
  void pausesForTheSameWorkerDoubleAndTheLastOnesAreShortened() {
    failing(1, Failure.transientFailure(FailureCode.WORK_FAILED, "not now"));
    assertThat(triesOf(10, MINUTE))
        .containsExactly(
            "1 at 0", "1 at 1", "1 at 3", "1 at 7", "1 at 15", "1 at 31", "1 at 45", "1 at 52",
            "1 at 56", "1 at 58");
  }

  @Test
  void workThatFailsAtTwoWorkersIsPausedForAll() {
    failing(9, Failure.transientFailure(FailureCode.WORK_FAILED, "not now"));
    List<String> tries = triesOf(10, Duration.ofSeconds(10));
    assertThat(tries.stream().map(RetryTest::second)).containsExactly("0", "0", "2", "6");
    assertThat(tries.stream().limit(3).map(RetryTest::worker)).doesNotHaveDuplicates();
  }

  @Test
  void workerThatCannotReachAHostDoesNotDelayOthers() {
    failing(5, Failure.transientFailure(FailureCode.UNREACHABLE, "no such host"));
    List<String> tries = triesOf(10, Duration.ofMillis(500));
    assertThat(tries.stream().map(RetryTest::worker))
        .containsExactlyInAnyOrder("1", "2", "3", "4", "5");
  }

  @Test
  void retryAfterIsHonoured() {
    failing(1, new Failure(FailureCode.WORK_FAILED, "busy", true, Duration.ofSeconds(20)));
    assertThat(triesOf(10, Duration.ofSeconds(41))).containsExactly("1 at 0", "1 at 20", "1 at 40");
  }

  @Test
  void workerThatJoinsDuringAPauseIsTriedSoon() {
    failing(1, new Failure(FailureCode.WORK_FAILED, "busy", true, Duration.ofSeconds(50)));
    triesOf(10, Duration.ofSeconds(5));
    fixture.worker(7, 1, Duration.ofMillis(10));
    fixture.run(Duration.ofSeconds(3));
    assertThat(fixture.awards).containsExactly("1 at 1", "1 at 7");
    assertThat(fixture.succeeded()).isEqualTo(1);
  }

  @Test
  void pausingJobSaysSo() {
    failing(1, new Failure(FailureCode.WORK_FAILED, "busy", true, Duration.ofSeconds(50)));
    triesOf(10, Duration.ofSeconds(1));
    assertThat(fixture.waitReason(1).orElseThrow().cause()).isEqualTo(WaitReason.Cause.RETRY);
  }

  @Test
  void jobThatNoWorkerMayTryAgainInTimeEndsSoon() {
    failing(1, new Failure(FailureCode.UNREACHABLE, "may not fetch it", true, Duration.ofHours(1)));
    triesOf(10, Duration.ofSeconds(2));
    Failure failure = Objects.requireNonNull(fixture.outcome(1).orElseThrow().failure());
    assertThat(failure.code()).isEqualTo(FailureCode.ATTEMPTS_EXHAUSTED);
    assertThat(failure.retryable()).isTrue();
    assertThat(failure.detail())
        .startsWith("may not fetch it\nThe next retry cannot start for another ")
        .contains("longer timeout");
  }

  @Test
  void outcomeNamesTheFailureOfEachWorker() {
    fixture
        .worker(1, 1, MINUTE)
        .failing(Failure.transientFailure(FailureCode.WORK_FAILED, "no such host"));
    fixture
        .worker(2, 1, MINUTE)
        .failing(Failure.transientFailure(FailureCode.WORK_FAILED, "connection refused"));
    triesOf(3, MINUTE);
    Failure failure = Objects.requireNonNull(fixture.outcome(1).orElseThrow().failure());
    assertThat(failure.detail()).contains("no such host", "connection refused");
  }

  @Test
  void jobThatRulesOutEachWorkerEndsSoonDespiteALongTimeout() {
    failing(2, new Failure(FailureCode.UNREACHABLE, "private", true, Failure.MAX_RETRY_AFTER));
    JobSpec plain = spec(1, 10, Delivery.AT_LEAST_ONCE);
    fixture.submit(
        new JobSpec(
            plain.id(),
            plain.type(),
            plain.payload(),
            plain.options().toBuilder().timeout(Duration.ofDays(7)).maxAttempts(10).build(),
            null,
            "ada"));
    fixture.run(Duration.ofSeconds(2));
    assertThat(fixture.awards).containsExactlyInAnyOrder("1 at 1", "1 at 2");
    Failure failure = Objects.requireNonNull(fixture.outcome(1).orElseThrow().failure());
    assertThat(failure.detail()).startsWith("private\nNo worker can do the job.");
  }

  @Test
  void outcomeKeepsBothEndsOfEachWorkersError() {
    for (int worker = 1; worker <= 3; worker++) {
      String error = "Traceback " + worker + "\n  in train".repeat(600) + "\ncause " + worker;
      fixture
          .worker(worker, 1, MINUTE)
          .failing(Failure.transientFailure(FailureCode.WORK_FAILED, error));
    }
    triesOf(3, MINUTE);
    Failure failure = Objects.requireNonNull(fixture.outcome(1).orElseThrow().failure());
    assertThat(failure.detail())
        .contains("Traceback 1\n", "Traceback 2\n", "Traceback 3\n")
        .contains("\ncause 1", "\ncause 2", "\ncause 3");
  }

  @Test
  void cancellationEndsAPause() {
    failing(1, Failure.transientFailure(FailureCode.WORK_FAILED, "not now"));
    triesOf(10, Duration.ofMillis(500));
    fixture.handle(new SchedulerEvent.CancelRequested(job(1), "changed my mind"));
    assertThat(fixture.outcome(1).orElseThrow().status()).isEqualTo(JobStatus.CANCELLED);
  }

  private void failing(int workers, Failure failure) {
    for (int worker = 1; worker <= workers; worker++) {
      fixture.worker(worker, 1, MINUTE).failing(failure);
    }
  }

  /** Submits job 1; returns for each award the worker and the second. */
  private List<String> triesOf(int maxAttempts, Duration time) {
    fixture.submit(spec(1, maxAttempts, Delivery.AT_LEAST_ONCE));
    fixture.run(time);
    return fixture.store.getOrDefault(job(1), List.of()).stream()
        .filter(JobEvent.Awarded.class::isInstance)
        .map(JobEvent.Awarded.class::cast)
        .map(
            award ->
                SchedulerFixture.number(award.worker())
                    + " at "
                    + Duration.between(START, award.at()).toSeconds())
        .toList();
  }

  private static String worker(String attempt) {
    return attempt.substring(0, attempt.indexOf(' '));
  }

  private static String second(String attempt) {
    return attempt.substring(attempt.lastIndexOf(' ') + 1);
  }
}
