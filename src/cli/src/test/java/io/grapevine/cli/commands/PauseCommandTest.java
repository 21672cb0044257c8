package io.grapevine.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.cli.client.UsageException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PauseCommandTest {
  @ParameterizedTest
  @CsvSource({"1h 30 m, PT90M", "2h, PT2H", "1h30m, PT90M", "7d, P7D", "45s, PT45S"})
  void timeIsReadWithItsUnits(String time, Duration length) throws UsageException {
    assertThat(PauseCommand.length(time)).isEqualTo(length);
  }

  @ParameterizedTest
  @ValueSource(strings = {"1 30m", "2", "h", "0s", "8d", "1.5h"})
  void otherTimeIsRefused(String time) {
    assertThatThrownBy(() -> PauseCommand.length(time)).isInstanceOf(UsageException.class);
  }

  @Test
  void wordInsteadOfATimeIsAnsweredWithTheWayToEndAPause() {
    assertThatThrownBy(() -> PauseCommand.length("off")).hasMessageEndingWith("pause --off");
  }
}
