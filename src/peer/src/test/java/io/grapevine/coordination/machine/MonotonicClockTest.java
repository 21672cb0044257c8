package io.grapevine.coordination.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.testing.CoordinationSamples;
import io.grapevine.testing.Randomised;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class MonotonicClockTest {
  private final AtomicReference<Instant> wall = new AtomicReference<>(CoordinationSamples.T0);
  private final AtomicLong nanos = new AtomicLong(Long.MAX_VALUE - 1_000);
  private final MonotonicClock clock = new MonotonicClock(wall::get, nanos::get);

  @Test
  void clockAdvancesWithElapsedTimeEvenIfTheCounterWraps() {
    pass(Duration.ofSeconds(5), Duration.ofSeconds(5));
    assertThat(clock.instant()).isEqualTo(CoordinationSamples.T0.plusSeconds(5));
  }

  @Test
  void clockFollowsADriftOfTheWallClockSlowly() {
    pass(Duration.ofSeconds(1), Duration.ofMillis(500));
    assertThat(clock.instant()).isEqualTo(CoordinationSamples.T0.plusMillis(999));
    pass(Duration.ofSeconds(1), Duration.ofSeconds(2));
    assertThat(clock.instant()).isEqualTo(CoordinationSamples.T0.plusMillis(2_000));
  }

  @Test
  void clockReachesTheWallClockInTheEnd() {
    pass(Duration.ZERO, Duration.ofMillis(100));
    for (int i = 0; i < 200; i++) {
      pass(Duration.ofSeconds(1), Duration.ofSeconds(1));
      clock.instant();
    }
    assertThat(clock.instant()).isEqualTo(wall.get());
  }

  @Test
  void wallTimeFollowsASleepAndAStepBackWhileTheClockDoesNot() {
    Instant awake = clock.instant().plusSeconds(1);
    pass(Duration.ofSeconds(1), Duration.ofHours(8));
    assertThat(clock.wallTime()).isEqualTo(wall.get());
    assertThat(clock.offset()).isEqualTo(Duration.ofHours(8).minusSeconds(1));
    pass(Duration.ZERO, Duration.ofHours(-9));
    assertThat(clock.wallTime()).isEqualTo(wall.get());
    assertThat(clock.instant()).isEqualTo(awake);
  }

  @Test
  void clockNeverGoesBack() {
    Randomised.runs(50)
        .check(
            random -> {
              Instant last = clock.instant();
              for (int i = 0; i < 100; i++) {
                pass(
                    Duration.ofNanos(random.nextLong(1_000_000_000)),
                    Duration.ofMillis(random.nextLong(-100_000, 100_000)));
                Instant now = clock.instant();
                assertThat(now).isAfterOrEqualTo(last);
                last = now;
              }
            });
  }

  private void pass(Duration elapsed, Duration onTheWall) {
    nanos.addAndGet(elapsed.toNanos());
    wall.updateAndGet(time -> time.plus(onTheWall));
  }
}
