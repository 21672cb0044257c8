package io.grapevine.run.worker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.run.sandbox.SandboxLevel;
import io.grapevine.run.supervisor.CommandTerminal;
import io.grapevine.run.system.InstalledPrograms;
import io.grapevine.run.system.Linux;
import io.grapevine.run.system.ReadablePaths;
import io.grapevine.run.system.Signal;
import io.grapevine.run.terminal.TerminalMode;
import io.grapevine.run.terminal.WindowSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** The terminal of a command, at each level of the sandbox. */
@Tag("nightly")
@Timeout(180)
@ParameterizedClass
@EnumSource(SandboxLevel.class)
class TerminalChannelsTest {
  private final SandboxLevel level;
  private Path machine;

  TerminalChannelsTest(SandboxLevel level) {
    this.level = level;
  }

  @BeforeEach
  void createMachine(@TempDir Path directory) throws IOException {
    assumeTrue(Linux.IS_HERE, "needs Linux");
    machine = directory.toRealPath();
  }

  @Test
  void terminalControlsTheCommandAndFollowsTheSize() throws IOException {
    String script = "tty >/dev/null && stty -echo && stty size >/dev/tty; read _; stty size >&2";
    try (SandboxedCommand command = start(script, withTerminal(true))) {
      command.awaitOutput("30 100");

      terminalOf(command).resize(new WindowSize(90, 20));
      type(command, "\r");

      assertThat(command.output()).isEqualTo("30 100\r\n20 90\r\n");
      assertThat(command.supervisor.hasLostOutput()).isFalse();
      assertThatThrownBy(() -> terminalOf(command).resize(WindowSize.DEFAULT))
          .isInstanceOf(IOException.class);
    }
  }

  @Test
  void errorsStayApartIfThePayloadSaysSo() throws IOException {
    try (SandboxedCommand command = start("echo out; echo err >&2", withTerminal(false))) {
      assertThat(command.output()).isEqualTo("out\r\n");
      assertThat(command.supervisor.stderr()).hasContent("err");
    }
  }

  @Test
  void modeTellsAPromptAnEditorAndAShellFromAnOrdinaryCommand() throws IOException {
    String script =
        """
        trap 'next=1' INT
        pause() { next=; echo $1; until [ "$next" ]; do sleep 0.05; done; }
        pause ordinary
        read _
        stty -icanon; pause single
        stty -isig; pause raw
        stty isig icanon; exec sh -ic 'echo shell; sleep 999; :'
        """;
    try (SandboxedCommand command = start(script, withTerminal(true))) {
      CommandTerminal terminal = terminalOf(command);
      command.awaitOutput("ordinary");
      assertThat(terminal.mode()).isEqualTo(TerminalMode.ORDINARY);
      type(command, "\3");
      await().atMost(Duration.ofMinutes(1)).until(terminal::mode, TerminalMode.INTERACTIVE::equals);
      type(command, "\r");
      command.awaitOutput("single");
      assertThat(terminal.mode()).isEqualTo(TerminalMode.INTERACTIVE);
      terminal.signal(Signal.INT);
      command.awaitOutput("raw");
      assertThat(terminal.mode()).isEqualTo(TerminalMode.KEYS);
      terminal.signal(Signal.INT);
      command.awaitOutput("shell");
      assertThat(terminal.mode()).isEqualTo(TerminalMode.KEYS);
    }
  }

  private static void type(SandboxedCommand command, String keys) {
    assertThat(command.supervisor.stdin().offer(keys.getBytes(UTF_8), 0, keys.length()))
        .isEqualTo(keys.length());
  }

  private static CommandTerminal terminalOf(SandboxedCommand command) {
    return command.supervisor.terminal("");
  }

  private static ObjectNode withTerminal(boolean hasErrors) {
    ObjectNode payload = JsonMapper.shared().createObjectNode();
    payload.putObject("terminal").put("size", "100x30").put("stderr", hasErrors);
    return payload;
  }

  private SandboxedCommand start(String script, ObjectNode payload) throws IOException {
    ReadablePaths readable =
        new ReadablePaths(InstalledPrograms.readable(List.of()), List.of(machine));
    Path run = Files.createDirectories(machine.resolve("run"));
    return new SandboxedCommand(
        level, run, Optional.empty(), readable, SandboxedCommand.payload(script).setAll(payload));
  }
}
