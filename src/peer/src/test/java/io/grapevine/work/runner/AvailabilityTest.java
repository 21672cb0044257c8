package io.grapevine.work.runner;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.machine.MachinePause;
import io.grapevine.work.runner.Availability.Hours;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AvailabilityTest {
  private final TestClock clock = new TestClock();
  private double loadByOthers;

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
    Availability availability =
        new Availability(new MachinePause(null, clock), Hours.of(hours), false, clock, () -> 0);
    assertThat(availability.obstacle().isEmpty()).isEqualTo(isAvailable);
  }

  @Test
  void machineIsAvailableAMinuteAfterItsLastUse() {
    Availability availability =
        new Availability(new MachinePause(null, clock), null, true, clock, () -> loadByOthers);
    assertThat(availability.obstacle()).isEmpty();
    loadByOthers = 0.5;
    clock.pass(Duration.ofSeconds(1));
    assertThat(availability.obstacle())
        .hasValueSatisfying(why -> assertThat(why).contains("in use"));
    loadByOthers = 0;
    clock.pass(Duration.ofSeconds(59));
    assertThat(availability.obstacle()).isPresent();
    clock.pass(Duration.ofSeconds(1));
    assertThat(availability.obstacle()).isEmpty();
  }

  @Test
  void pauseSurvivesARestartAndEndsByItself(@TempDir Path folder) throws IOException {
    new MachinePause(folder.resolve("pause"), clock).set(Duration.ofHours(2));
    clock.pass(Duration.ofMinutes(119));
    MachinePause restarted = new MachinePause(folder.resolve("pause"), clock);
    Availability availability = new Availability(restarted, null, false, clock, () -> 0);

    assertThat(availability.obstacle()).hasValue("paused by its owner until 02:00 Z");
    assertThat(restarted.left()).isEqualTo(Duration.ofMinutes(1));
    clock.pass(Duration.ofMinutes(1));
    assertThat(availability.obstacle()).isEmpty();
  }

  @Test
  void pauseSurvivesAStartBeforeTheClockIsSet(@TempDir Path folder) throws IOException {
    Instant begun = clock.now;
    new MachinePause(folder.resolve("pause"), clock).set(Duration.ofHours(2));
    clock.now = Instant.EPOCH;
    MachinePause restarted = new MachinePause(folder.resolve("pause"), clock);

    assertThat(restarted.left()).isEqualTo(MachinePause.MAX_LENGTH);
    clock.now = begun.plus(Duration.ofHours(1));
    assertThat(restarted.left()).isEqualTo(Duration.ofHours(1));
  }

  @Test
  void pauseThatWasEndedOrIsDamagedDoesNotReturn(@TempDir Path folder) throws IOException {
    MachinePause pause = new MachinePause(folder.resolve("pause"), clock);
    pause.set(Duration.ofHours(2));
    pause.set(Duration.ZERO);

    assertThat(new MachinePause(folder.resolve("pause"), clock).end()).isEmpty();
    assertThat(new MachinePause(Files.writeString(folder.resolve("bad"), "soon"), clock).end())
        .isEmpty();
  }

  private static final class TestClock extends Clock {
    private Instant now = Instant.parse("2030-01-01T00:00:00Z");

    void pass(Duration time) {
      now = now.plus(time);
    }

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
