package io.grapevine.cli.commands;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Terminal;
import io.grapevine.coordination.monitoring.Finding;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SelfTestReportTest {
  @Test
  void reportOfAFailureHidesTheHomeAndFailsTheCommand() {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(text, true, UTF_8);
    Terminal terminal =
        new Terminal(
            Map.of("HOME", "/home/ada"),
            Path.of("/"),
            InputStream.nullInputStream(),
            out,
            out,
            false);
    Finding failure = Finding.error("files", terminal.home() + "/x is\nmissing", "Report it.");

    assertThatThrownBy(() -> SelfTestReport.print(List.of(failure), terminal))
        .isInstanceOf(CommandException.class);
    assertThat(text.toString(UTF_8))
        .contains("ERROR    files: .../x is missing")
        .doesNotContain("ada");
  }
}
