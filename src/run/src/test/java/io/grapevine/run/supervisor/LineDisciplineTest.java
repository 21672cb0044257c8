package io.grapevine.run.supervisor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class LineDisciplineTest {
  private final ByteArrayOutputStream command = new ByteArrayOutputStream();
  private final ByteArrayOutputStream screen = new ByteArrayOutputStream();
  private final AtomicInteger interrupts = new AtomicInteger();
  private final LineDiscipline keys =
      new LineDiscipline(command, screen, interrupts::incrementAndGet);

  @Test
  void commandGetsEditedLinesAndTheScreenTheirEcho() throws IOException {
    keys.type("né\177o\033[A\rlost\3yes\runfinished".getBytes(UTF_8));

    assertThat(command.toString(UTF_8)).isEqualTo("no\nyes\n");
    assertThat(screen.toString(UTF_8)).startsWith("né\b \bo\r\n");
    assertThat(interrupts).hasValue(1);
  }

  @Test
  void outputGetsOneCarriageReturnForEachLine() {
    assertThat(LineDiscipline.forScreen("é\nb\r\n".getBytes(UTF_8)))
        .asString(UTF_8)
        .isEqualTo("é\r\nb\r\n");
  }
}
