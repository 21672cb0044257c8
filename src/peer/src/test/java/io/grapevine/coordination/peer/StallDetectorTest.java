package io.grapevine.coordination.peer;

import static io.grapevine.testing.JobSamples.START;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class StallDetectorTest {
  private final Queue<Runnable> probes = new ArrayDeque<>();
  private final StallDetector detector = new StallDetector(probes::add);

  /** The milliseconds that the detector reports at this many milliseconds after the start. */
  private long check(long millis) {
    return detector.check(START.plusMillis(millis)).orElse(Duration.ZERO).toMillis();
  }

  /** The loop checks after each turn, so also directly after a probe has returned. */
  private long probeReturns(long millis) {
    probes.remove().run();
    return check(millis);
  }

  @Test
  void idleLoopWithQuickProbesHasNoStall() {
    for (int second = 0; second < 10; second++) {
      assertThat(check(second * 1_000L)).isZero();
      assertThat(probeReturns(second * 1_000L + 1)).isZero();
    }
  }

  @Test
  void busyLoopStartsOneProbeInATenthOfASecond() {
    check(0);
    probeReturns(1);
    check(99);
    assertThat(probes).isEmpty();
    check(100);
    check(300);
    assertThat(probes).hasSize(1);
  }

  @Test
  void stallIsReportedWhileItsProbeStillWaits() {
    check(0);
    assertThat(check(1_000)).isEqualTo(900);
    assertThat(check(2_000)).isEqualTo(1_000);
    assertThat(probeReturns(2_600)).isEqualTo(600);
  }

  @Test
  void slowProbeCountsAsAStallOnlyBeyond100MillisSoThatLeasesStillExpire() {
    long stalled = check(0);
    for (int second = 1; second <= 50; second++) {
      stalled += probeReturns(second * 1_000L);
    }
    assertThat(50_000 - stalled).isEqualTo(5_000);
  }

  @Test
  void lostProbeIsReplacedAfterHalfAMinute() {
    check(0);
    probes.clear();
    for (int second = 1; second <= 31; second++) {
      check(second * 1_000L);
    }
    probeReturns(31_001);
    assertThat(check(32_000)).isZero();
  }

  @Test
  void shortStallsAreAddedUp() {
    check(0);
    assertThat(probeReturns(300)).isZero();
    assertThat(probeReturns(600)).isZero();
    assertThat(probeReturns(900)).isEqualTo(600);
  }

  @Test
  void frozenProcessCountsOnceWithOrWithoutAProbe() {
    check(0);
    assertThat(check(3_000)).isEqualTo(3_000);
    probeReturns(3_000);
    probeReturns(3_001);
    assertThat(check(6_001)).isEqualTo(3_000);
  }
}
