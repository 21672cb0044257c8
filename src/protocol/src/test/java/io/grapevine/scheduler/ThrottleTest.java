package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.spec;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.WaitReason;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How jobs wait for an endpoint that has a limit. */
class ThrottleTest {
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration CALL = Duration.ofMillis(20);

  private final SchedulerFixture fixture = new SchedulerFixture();
  private @Nullable Duration retryAfter = SECOND;
  private int perSecond = 5;
  private int refused;

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void jobsFollowAtTheAllowedRateWithoutUsingAttempts(int workers) {
    behindOneKey(workers);
    submit(60, Duration.ofMinutes(1));

    fixture.run(Duration.ofSeconds(13));

    assertThat(fixture.succeeded()).isEqualTo(60);
    assertThat(refused).isBetween(1, 3 * workers);
  }

  @Test
  void workersWithLimitsOfTheirOwnAreAllUsed() {
    for (int worker = 1; worker <= 3; worker++) {
      Deque<Instant> own = new ArrayDeque<>();
      fixture
          .worker(worker, 8, CALL.multipliedBy((long) worker * worker))
          .answering(() -> call(own));
    }
    submit(300, Duration.ofMinutes(2));

    fixture.run(Duration.ofSeconds(28));

    assertThat(fixture.succeeded()).isEqualTo(300);
  }

  @Test
  void paceIsFoundWithoutRetryAfter() {
    retryAfter = null;
    behindOneKey(1);
    submit(200, Duration.ofMinutes(1));

    fixture.run(Duration.ofSeconds(48));

    assertThat(fixture.succeeded()).isEqualTo(200);
    assertThat(refused).isLessThan(10);
  }

  @Test
  void throttlingEndsSoonAfterTheRateLimitIsLifted() {
    behindOneKey(1);
    submit(500, Duration.ofMinutes(1));
    fixture.run(Duration.ofSeconds(3));

    perSecond = Integer.MAX_VALUE;
    fixture.run(Duration.ofSeconds(21));

    assertThat(fixture.succeeded()).isEqualTo(500);
  }

  @Test
  void workerWithALimitHoldsBackNoOtherWorker() {
    fixture.worker(1, 2, CALL).failing(throttled(Duration.ofDays(1)));
    fixture.worker(2, 2, CALL);
    submit(60, Duration.ofMinutes(1));

    fixture.run(Duration.ofSeconds(2));

    assertThat(fixture.succeeded()).isEqualTo(60);
  }

  @Test
  void excessiveRetryAfterFromOneWorkerBlocksOthersForAtMostAMinute() {
    fixture.worker(2, 2, CALL).failing(throttled(Duration.ofDays(1)));
    behindOneKey(1);
    submit(10, Duration.ofMinutes(5));

    fixture.run(Duration.ofSeconds(65));

    assertThat(fixture.succeeded()).isEqualTo(10);
  }

  @Test
  void jobsOfAnEndpointThatRefusesForEverSayWhyAndEndAtTheirTimeout() {
    perSecond = 0;
    behindOneKey(1);
    submit(5, Duration.ofHours(3));

    fixture.run(Duration.ofSeconds(10));
    for (int number : List.of(1, 5)) {
      WaitReason reason = fixture.waitReason(number).orElseThrow();
      assertThat(reason.cause()).isEqualTo(WaitReason.Cause.THROTTLED);
      assertThat(reason.refusals().getFirst().detail()).isEqualTo("slow down");
    }
    fixture.run(Duration.ofHours(3));

    for (int number = 1; number <= 5; number++) {
      assertThat(fixture.outcome(number).orElseThrow())
          .satisfies(
              outcome -> {
                assertThat(outcome.status()).isEqualTo(JobStatus.EXPIRED);
                assertThat(outcome.attempts()).isLessThan(100);
                assertThat(Objects.requireNonNull(outcome.failure()).detail())
                    .endsWith("slow down");
              });
    }
  }

  @Test
  void pauseEndsWhenNoRefusedJobWaits() {
    Deque<Failure> first = new ArrayDeque<>(List.of(throttled(Duration.ofHours(2))));
    fixture.worker(1, 1, CALL).answering(first::poll);
    submit(3, Duration.ofHours(3));
    fixture.run(Duration.ofMinutes(5));
    assertThat(fixture.waitReason(2).orElseThrow().pausedFor())
        .isBetween(Duration.ofMinutes(114), Duration.ofMinutes(130));

    fixture.cancel(3);
    fixture.run(Duration.ofMinutes(5));
    assertThat(fixture.succeeded()).isZero();

    fixture.cancel(1);
    fixture.run(Duration.ofSeconds(10));
    assertThat(fixture.outcome(2).map(Outcome::status)).contains(JobStatus.SUCCEEDED);
  }

  @Test
  void deferredJobHoldsBackNoOtherJob() {
    Deque<Failure> first = new ArrayDeque<>();
    first.add(new Failure(FailureCode.DEFERRED, "not now", true, Duration.ofSeconds(30)));
    fixture.worker(1, 1, CALL).answering(first::poll);
    submit(10, Duration.ofMinutes(1));

    fixture.run(Duration.ofSeconds(2));
    assertThat(fixture.succeeded()).isEqualTo(9);

    fixture.run(Duration.ofSeconds(32));
    assertThat(fixture.succeeded()).isEqualTo(10);
  }

  private void behindOneKey(int workers) {
    Deque<Instant> calls = new ArrayDeque<>();
    for (int worker = 1; worker <= workers; worker++) {
      fixture.worker(worker, 2, CALL).answering(() -> call(calls));
    }
  }

  private @Nullable Failure call(Deque<Instant> calls) {
    calls.removeIf(at -> !at.isAfter(fixture.now.minus(SECOND)));
    if (calls.size() < perSecond) {
      calls.add(fixture.now);
      return null;
    }
    refused++;
    return throttled(retryAfter);
  }

  private static Failure throttled(@Nullable Duration pause) {
    return new Failure(FailureCode.THROTTLED, "slow down", true, pause);
  }

  /** Each job has one attempt, and may run at most once. */
  private void submit(int jobs, Duration timeout) {
    IntStream.rangeClosed(1, jobs)
        .mapToObj(number -> spec(number, 1, Delivery.AT_MOST_ONCE))
        .map(
            job ->
                new JobSpec(
                    job.id(),
                    job.type(),
                    job.payload(),
                    job.options().toBuilder().timeout(timeout).maxAttempts(1).build(),
                    null,
                    "ada"))
        .forEach(fixture::submit);
  }
}
