package io.grapevine.coordination.peer;

import static io.grapevine.testing.CoordinationSamples.content;
import static io.grapevine.testing.CoordinationSamples.peer;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.machine.MonotonicClock;
import io.grapevine.job.Job;
import io.grapevine.job.JobStatus;
import io.grapevine.scheduler.SchedulerEffect;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SleepingMachineTest {
  private static final Duration NIGHT = Duration.ofHours(8);

  private final AtomicReference<Duration> slept = new AtomicReference<>(Duration.ZERO);
  private final InstantSource wall = () -> Instant.now().plus(slept.get());
  private final MonotonicClock clock = new MonotonicClock(wall, System::nanoTime);
  private final PeerFixture bench =
      new PeerFixture(PeerFixture.bounds(10, Duration.ZERO), setup -> setup.clock(clock));

  @AfterEach
  void stop() {
    bench.close();
  }

  @Test
  void timeoutPausesDuringSleepWhileStoredTimestampsFollowTheWallClock() {
    Job job = bench.submit("hello");
    slept.set(NIGHT);
    SchedulerEffect.Dial dial = bench.awardTo(peer(1), job);
    assertThat(lag()).isGreaterThan(NIGHT.minusMinutes(1));
    bench.deliver(dial, content("result"));
    await()
        .untilAsserted(
            () ->
                assertThat(bench.peer.store().find(job.id()))
                    .get()
                    .returns(JobStatus.SUCCEEDED, Job::status));
    assertIsNow(requireNonNull(bench.peer.store().find(job.id()).orElseThrow().finishedAt()));
  }

  @Test
  void newJobHasTheTimeOfTheWallClockAfterEachOfItsSteps() {
    slept.set(NIGHT);
    Job first = bench.submit("first");
    assertIsNow(first.submittedAt());

    slept.set(Duration.ZERO);
    Job second = bench.submit("second");
    assertIsNow(second.submittedAt());
    assertThat(second.id()).isGreaterThan(first.id());
  }

  private void assertIsNow(Instant time) {
    assertThat(Duration.between(time, wall.instant()).abs()).isLessThan(Duration.ofHours(1));
  }

  private Duration lag() {
    return Duration.between(clock.instant(), wall.instant());
  }
}
