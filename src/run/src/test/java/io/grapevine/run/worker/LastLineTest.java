package io.grapevine.run.worker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LastLineTest {
  @TempDir private Path folder;

  @Test
  void lineComesFromStderrOnlyAfterAFailure() throws IOException {
    assertThat(lastLine(0, "epoch 1\n0.93\n\n", "warning\n")).isEqualTo("0.93");
    assertThat(lastLine(1, "epoch 1\n", "Traceback\nKeyError\n")).isEqualTo("KeyError");
    assertThat(lastLine(1, "10%\r20%\r", "\n")).isEqualTo("20%");
  }

  @Test
  void longLineIsCutBetweenCharacters() throws IOException {
    assertThat(lastLine(0, "x\n".repeat(5000) + "a" + "😀".repeat(300), ""))
        .isEqualTo("a" + "😀".repeat(199));
  }

  private String lastLine(int exitCode, String out, String errors) throws IOException {
    return LastLine.of(
        exitCode,
        Files.writeString(folder.resolve("out"), out),
        Files.writeString(folder.resolve("errors"), errors));
  }
}
