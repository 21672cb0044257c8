package io.grapevine.callback;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.CallbackStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RetryScheduleTest {
  private static final Instant NOW = Instant.EPOCH;

  @Test
  void pausesDoubleAndThirtyAttemptsSpanAboutThreeDays() {
    List<Long> seconds = new ArrayList<>();
    CallbackStatus status = fail(CallbackStatus.dueAt(NOW), Duration.ZERO, 0);
    for (; status.nextAttemptAt() != null; status = fail(status, Duration.ZERO, 0)) {
      seconds.add(status.nextAttemptAt().getEpochSecond());
    }

    assertThat(seconds).startsWith(1L, 2L, 4L, 8L).endsWith(14_400L, 14_400L).isSorted();
    assertThat(Duration.ofSeconds(seconds.stream().mapToLong(one -> one).sum()).toHours())
        .isEqualTo(64);
    assertThat(status)
        .isEqualTo(new CallbackStatus(CallbackStatus.State.GIVEN_UP, 30, NOW, "down", null));
  }

  @ParameterizedTest
  @CsvSource({"PT0S, 1, PT1.2S", "PT0.5S, 0, PT1S", "PT90S, 1, PT90S", "P400D, 0, P1D"})
  void pauseHasJitterAndIsAtLeastWhatTheReceiverAsksForUpToADay(
      Duration asked, double random, Duration pause) {
    CallbackStatus status = fail(CallbackStatus.dueAt(NOW), asked, random);

    assertThat(Objects.requireNonNull(status.nextAttemptAt())).isEqualTo(NOW.plus(pause));
  }

  private static CallbackStatus fail(CallbackStatus due, Duration asked, double random) {
    return RetrySchedule.after(
        due.attempted(NOW, NOW), new DeliveryResult.Failed("down", asked), NOW, random);
  }
}
