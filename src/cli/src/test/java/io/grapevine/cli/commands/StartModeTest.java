package io.grapevine.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StartModeTest {
  @ParameterizedTest
  @CsvSource({
    "start, true, true",
    "--server.port=1 join -y, true, true",
    "start, false, false",
    "join -y, false, false",
    "start --foreground, true, false",
    "start --background, false, true",
    "--server.port=1, true, false"
  })
  void peerGoesToTheBackgroundOnlyForAPersonOrOnRequest(
      String line, boolean hasTerminal, boolean isBackground) throws Exception {
    List<String> words = StartMode.choose(List.of(line.split(" ")), () -> hasTerminal);

    assertThat(Arguments.parse(words).has(ServiceOption.BACKGROUND)).isEqualTo(isBackground);
  }
}
