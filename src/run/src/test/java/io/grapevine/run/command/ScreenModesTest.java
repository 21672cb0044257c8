package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ScreenModesTest {
  private final ScreenModes modes = new ScreenModes();

  @Test
  void resetUndoesWhatAKilledProgramHasLeftOnce() {
    showByteByByte("\033[?1049h\033[?25ltext\033[?1006;1000h\033[?1006l");

    assertThat(modes.reset()).isEqualTo("\033[?1000l\033[?1049l\033[?25h\033[m");
    assertThat(modes.reset()).isEmpty();
  }

  @Test
  void resetIsEmptyAfterAProgramThatHasCleanedUp() {
    showByteByByte("\033[?1049h\033[?25l\033[?12h\033[?25h\033[?1049l");

    assertThat(modes.reset()).isEmpty();
  }

  private void showByteByByte(String output) {
    for (int i = 0; i < output.length(); i++) {
      modes.observe(output.getBytes(US_ASCII), i, 1);
    }
  }
}
