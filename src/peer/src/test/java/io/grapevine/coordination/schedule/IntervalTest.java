package io.grapevine.coordination.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class IntervalTest {
  private static final Instant ANCHOR = Instant.parse("2030-01-01T10:00:00.123456789Z");

  @ParameterizedTest
  @CsvSource({"0, 45", "44, 45", "45, 90", "1000, 1035", "-1, 0", "-45, 0", "-46, -45"})
  void nextTickIsAWholeNumberOfIntervalsFromTheAnchor(int afterMinutes, int tickMinutes) {
    Interval interval = new Interval(Duration.ofMinutes(45));

    assertThat(interval.next(ANCHOR.plusSeconds(60L * afterMinutes), ANCHOR))
        .isEqualTo(ANCHOR.plusSeconds(60L * tickMinutes));
  }

  @ParameterizedTest
  @ValueSource(strings = {"-PT1H", "PT0S", "PT0.999S", "P3654D"})
  void lengthOutOfRangeIsRefused(Duration length) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new Interval(length))
        .withMessageContaining("from one second to ten years");
  }
}
