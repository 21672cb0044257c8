package io.grapevine.run.worker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.sandbox.SandboxLevel;
import io.grapevine.run.supervisor.CommandTerminal;
import io.grapevine.run.supervisor.InnerShells;
import io.grapevine.run.system.InstalledPrograms;
import io.grapevine.run.system.Linux;
import io.grapevine.run.system.ReadablePaths;
import io.grapevine.run.system.Signal;
import io.grapevine.run.terminal.ShellMessage;
import io.grapevine.run.terminal.ShellMessage.Kind;
import io.grapevine.run.terminal.TerminalMode;
import io.grapevine.run.terminal.WindowSize;
import io.grapevine.testing.FakeChannels;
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

/** The terminal of a command and the shells inside it, at each level of the sandbox. */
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

  @Test
  void shellHasTheDirectoryVariablesAndRightsOfTheCommandAndCanSignalIt() throws IOException {
    Path secret = Files.writeString(machine.resolve("secret"), "");
    String facts =
        "{ pwd; echo $JAVA_HOME; grep -E '^(Seccomp|CapEff|NoNewPrivs)' /proc/self/status;"
            + " grep locks /proc/self/limits; readlink /proc/self/ns/mnt;"
            + (" cat " + secret + " 2>/dev/null; echo $?; }");
    String script = facts + " >outer; echo $$ >id; echo ready; exec sleep 999";
    try (SandboxedCommand command = start(script, JsonMapper.shared().createObjectNode());
        InnerShells shells = new InnerShells(command.supervisor, "");
        JobChannel shell = open(shells)) {
      command.awaitOutput("ready");

      ShellMessage.of(Kind.RESIZE, "90x20").writeTo(shell.output());
      String line = facts + " >inner; stty size; kill $(cat id); exit 7\r";
      new ShellMessage(Kind.DATA, line.getBytes(UTF_8)).writeTo(shell.output());

      assertThat(readUntil(shell, "exit status")).contains("20 90").endsWith("exit status 7");
      assertThat(machine.resolve("run/project/inner"))
          .hasSameTextualContentAs(machine.resolve("run/project/outer"));
      assertThat(command.exitStatus()).isEqualTo(143);
    }
  }

  @Test
  void shellsAreHungUpWhenTheCommandEnds() throws IOException {
    try (SandboxedCommand command = start("exec sleep 999", withTerminal(true))) {
      InnerShells shells = new InnerShells(command.supervisor, "");
      try (JobChannel shell = open(shells)) {
        new ShellMessage(Kind.DATA, "echo $((6 * 7))th\r".getBytes(UTF_8)).writeTo(shell.output());
        readUntil(shell, "42th");

        shells.close();

        assertThatThrownBy(() -> readUntil(shell, "never")).hasMessageContaining("has ended");
        assertThat(command.processes.end(Duration.ofMinutes(1))).as("none was killed").isTrue();
      }
    }
  }

  private static JobChannel open(InnerShells shells) throws IOException {
    return FakeChannels.connect(
        "shell", channel -> shells.serve(WindowSize.DEFAULT, "dumb", channel));
  }

  private static String readUntil(JobChannel shell, String text) throws IOException {
    StringBuilder screen = new StringBuilder();
    while (screen.indexOf(text) < 0) {
      ShellMessage message = ShellMessage.read(shell.input()).orElseThrow();
      screen.append(message.kind() == Kind.EXIT ? "exit status " : "").append(message.text());
    }
    return screen.toString();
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
