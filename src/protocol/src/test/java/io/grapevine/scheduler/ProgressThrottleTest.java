package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.START;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Progress;
import io.grapevine.scheduler.attempt.ProgressThrottle;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ProgressThrottleTest {
  private static final Duration HOUR = Duration.ofHours(1);

  @Test
  void reportsOfTheFirstTwoMinutesAreAllRecorded() {
    assertThat(recordedOf(Duration.ofMillis(500), Duration.ofMinutes(2))).isEqualTo(240);
  }

  @Test
  void recordsOfAnHourAreLimited() {
    assertThat(recordedOf(Duration.ofMillis(500), HOUR)).isBetween(800L, 900L);
    assertThat(recordedOf(Duration.ofMillis(5), HOUR))
        .as("a talkative worker")
        .isBetween(800L, 999L);
  }

  @Test
  void recordNeedsANewReport() {
    ProgressThrottle pace = new ProgressThrottle();
    assertThat(pace.heard(null, START)).isEmpty();
    assertThat(pace.heard(new Progress(1, ""), START)).isPresent();
    assertThat(pace.heard(null, START.plus(HOUR))).isEmpty();
    assertThat(pace.heard(new Progress(1, ""), START.plus(HOUR))).isEmpty();
  }

  private static long recordedOf(Duration pause, Duration total) {
    ProgressThrottle pace = new ProgressThrottle();
    return Stream.iterate(START, START.plus(total)::isAfter, now -> now.plus(pause))
        .filter(now -> pace.heard(new Progress(1, now.toString()), now).isPresent())
        .count();
  }
}
