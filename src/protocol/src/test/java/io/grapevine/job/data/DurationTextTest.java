package io.grapevine.job.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.DateTimeException;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DurationTextTest {
  @ParameterizedTest
  @CsvSource({
    "500ms, PT0.5S",
    "1h30m, PT90M",
    "1h 30min, PT90M",
    "10 min, PT10M",
    "2H, PT2H",
    "1d2h3m4s5ms, P1DT2H3M4.005S",
    "PT30S, PT30S"
  })
  void durationIsReadAsPeopleTypeIt(String text, Duration meant) {
    assertThat(DurationText.parse(text)).isEqualTo(meant);
  }

  @ParameterizedTest
  @ValueSource(strings = {"1M", "1h30", "1:30", "30", "h", "-5m"})
  void durationWithoutOneMeaningIsRefused(String text) {
    assertThatThrownBy(() -> DurationText.parse(text)).isInstanceOf(DateTimeException.class);
  }
}
