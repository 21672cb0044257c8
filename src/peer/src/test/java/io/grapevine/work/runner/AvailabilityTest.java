package io.grapevine.work.runner;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.work.runner.Availability.Hours;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AvailabilityTest {
  private final TestClock clock = new TestClock();

  @ParameterizedTest
  @CsvSource({
    "22:00-07:00, 21:59, false",
    "22:00-07:00, 22:00, true",
    "22:00-07:00, 06:59, true",
    "22:00-07:00, 07:00, false",
    "22:00-24:00, 23:59, true",
    "22:00-24:00, 00:00, false",
    "00:00-24:00, 12:00, true",
    "09:00-17:30, 12:00, true",
    "09:00-17:30, 17:30, false"
  })
  void machineIsAvailableInItsHours(String hours, String time, boolean isAvailable) {
    clock.now = Instant.parse("2030-01-01T" + time + ":00Z");
    Availability availability = new Availability(Hours.of(hours), clock);
    assertThat(availability.obstacle().isEmpty()).isEqualTo(isAvailable);
  }

  private static final class TestClock extends Clock {
    private Instant now = Instant.parse("2030-01-01T00:00:00Z");

    @Override
    public ZoneId getZone() {
      return ZoneOffset.UTC;
    }

    @Override
    public Clock withZone(ZoneId zone) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Instant instant() {
      return now;
    }
  }
}
