package io.grapevine.scraper;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class SiteIntervalsTest {
  private static final Instant START = Instant.parse("2026-03-01T12:00:00Z");
  private static final Duration SECOND = Duration.ofSeconds(1);

  private final SiteIntervals intervals = new SiteIntervals(2);

  @Test
  void requestsToOneSiteAreAnIntervalApart() {
    assertThat(intervals.reserve("a", SECOND, START)).isZero();
    assertThat(intervals.reserve("a", SECOND.multipliedBy(3), START)).isEqualTo(SECOND);
    assertThat(intervals.reserve("a", SECOND, START.plusSeconds(2)))
        .isEqualTo(SECOND.multipliedBy(2));
    assertThat(intervals.reserve("b", SECOND, START)).isZero();
  }

  @Test
  void idleTimeAllowsNoBurst() {
    assertThat(intervals.reserve("a", SECOND, START)).isZero();
    assertThat(intervals.reserve("a", SECOND, START.plusSeconds(9))).isZero();
    assertThat(intervals.reserve("a", SECOND, START.plusSeconds(9))).isEqualTo(SECOND);
  }

  @Test
  void siteThatWasQuietForLongestIsForgotten() {
    intervals.reserve("a", SECOND, START);
    intervals.reserve("b", SECOND, START);
    intervals.reserve("a", SECOND, START);
    intervals.reserve("c", SECOND, START);
    assertThat(intervals.reserve("a", SECOND, START)).isEqualTo(SECOND.multipliedBy(2));
    assertThat(intervals.reserve("b", SECOND, START)).isZero();
  }

  @Test
  void requestThatIsFarAwayIsNotReserved() {
    Duration minute = Duration.ofMinutes(1);
    assertThat(intervals.reserve("a", minute, START)).isZero();
    assertThat(intervals.reserve("a", minute, START)).isEqualTo(minute);
    assertThat(intervals.reserve("a", minute, START.plusSeconds(58)))
        .isEqualTo(SECOND.multipliedBy(2));
    assertThat(intervals.reserve("a", minute, START.plusSeconds(58)))
        .isEqualTo(minute.plusSeconds(2));
  }
}
