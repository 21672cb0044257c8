package io.grapevine.scraper.pace;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class TurnsTest {
  private static final Instant START = Instant.parse("2026-03-01T12:00:00Z");
  private static final Duration SECOND = Duration.ofSeconds(1);

  private final Turns<String> turns = new Turns<>(2);

  private Duration reserve(String subject, Duration interval, Instant now) {
    return turns.reserve(subject, interval, SECOND.multipliedBy(3), now);
  }

  @Test
  void turnsOfOneSubjectAreAnIntervalApart() {
    assertThat(reserve("a", SECOND, START)).isZero();
    assertThat(reserve("a", SECOND.multipliedBy(3), START)).isEqualTo(SECOND);
    assertThat(reserve("a", SECOND, START.plusSeconds(2))).isEqualTo(SECOND.multipliedBy(2));
    assertThat(reserve("b", SECOND, START)).isZero();
  }

  @Test
  void turnThatWasNotUsedIsNotMadeUpFor() {
    assertThat(reserve("a", SECOND, START)).isZero();
    assertThat(reserve("a", SECOND, START.plusSeconds(9))).isZero();
    assertThat(reserve("a", SECOND, START.plusSeconds(9))).isEqualTo(SECOND);
  }

  @Test
  void subjectThatWasQuietForLongestIsForgotten() {
    reserve("a", SECOND, START);
    reserve("b", SECOND, START);
    reserve("a", SECOND, START);
    reserve("c", SECOND, START);
    assertThat(reserve("a", SECOND, START)).isEqualTo(SECOND.multipliedBy(2));
    assertThat(reserve("b", SECOND, START)).isZero();
  }

  @Test
  void turnThatIsFarAwayStaysFree() {
    Duration minute = Duration.ofMinutes(1);
    assertThat(reserve("a", minute, START)).isZero();
    assertThat(reserve("a", minute, START)).isEqualTo(minute);
    assertThat(reserve("a", minute, START.plusSeconds(58))).isEqualTo(SECOND.multipliedBy(2));
    assertThat(reserve("a", minute, START.plusSeconds(58))).isEqualTo(minute.plusSeconds(2));
  }
}
