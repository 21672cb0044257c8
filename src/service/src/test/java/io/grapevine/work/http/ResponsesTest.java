package io.grapevine.work.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ResponsesTest {
  private static final InstantSource CLOCK =
      InstantSource.fixed(Instant.parse("2026-03-01T12:00:00Z"));

  @ParameterizedTest
  @CsvSource({
    "0,PT0S",
    " 120 ,PT2M",
    "'Sun, 01 Mar 2026 12:00:30 GMT',PT30S",
    "'Sun, 01 Mar 2026 11:00:00 GMT',PT0S"
  })
  void secondsAndDatesAreRead(String retryAfter, Duration wait) {
    assertThat(Responses.retryAfter(retryAfter.strip(), "", CLOCK)).contains(wait);
  }

  @Test
  void dateIsMeasuredByTheClockOfTheServer() {
    assertThat(
            Responses.retryAfter(
                "Sun, 01 Mar 2026 15:00:10 GMT", "Sun, 01 Mar 2026 15:00:00 GMT", CLOCK))
        .contains(Duration.ofSeconds(10));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "-1", "soon", "1.5", "99999999999999999999"})
  void unreadableValueIsIgnored(String retryAfter) {
    assertThat(Responses.retryAfter(retryAfter.strip(), "", CLOCK)).isEmpty();
  }
}
