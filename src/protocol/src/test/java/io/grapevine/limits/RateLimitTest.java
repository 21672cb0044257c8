package io.grapevine.limits;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class RateLimitTest {
  private static final Instant START = Instant.parse("2026-03-01T12:00:00Z");

  private final RateLimit limit = new RateLimit(Duration.ofMillis(100), 3);

  @Test
  void burstIsAllowedAndThenOneEventPerInterval() {
    for (int event = 0; event < 3; event++) {
      assertThat(limit.tryUse(START)).isTrue();
    }
    assertThat(limit.tryUse(START)).isFalse();
    assertThat(limit.untilNext(START.plusMillis(30))).isEqualTo(Duration.ofMillis(70));
    assertThat(limit.tryUse(START.plusMillis(99))).isFalse();
    assertThat(limit.tryUse(START.plusMillis(100))).isTrue();
    assertThat(limit.tryUse(START.plusMillis(100))).isFalse();
  }

  @Test
  void longPauseAllowsNoMoreThanABurst() {
    assertThat(limit.tryUse(START)).isTrue();
    Instant later = START.plusSeconds(60);
    for (int event = 0; event < 3; event++) {
      assertThat(limit.tryUse(later)).isTrue();
    }
    assertThat(limit.untilNext(later)).isEqualTo(Duration.ofMillis(100));
  }
}
