package io.grapevine.job.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.DateTimeException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TimeTextTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "2030-01-31T11:00:00Z",
        "2030-01-31T12:00:00+0100",
        "2030-01-31 12:00:00+01:00",
        "2030-01-31T12:00:00 01:00",
        "2030-01-31 12:00:00 +0100",
        "2030-01-31 09:30-0130"
      })
  void timeIsReadAsPeopleTypeIt(String text) {
    assertThat(TimeText.instant(text)).isEqualTo("2030-01-31T11:00:00Z");
  }

  @Test
  void timeWithoutAnOffsetIsRefused() {
    assertThatThrownBy(() -> TimeText.instant("2030-01-31 12:00"))
        .isInstanceOf(DateTimeException.class);
  }

  @ParameterizedTest
  @CsvSource({"utc, UTC", "europe/berlin, Europe/Berlin", "+01:00, +01:00"})
  void zoneMayHaveAnyLetterCase(String text, String name) {
    assertThat(TimeText.zone(text).getId()).isEqualTo(name);
  }
}
