package io.grapevine.run.supervisor;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.files.FileNames;
import io.grapevine.run.sandbox.SandboxLevel;
import io.grapevine.run.system.InstalledPrograms;
import io.grapevine.run.system.Linux;
import io.grapevine.run.system.ReadablePaths;
import io.grapevine.run.worker.SandboxedCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.node.ObjectNode;

@Tag("nightly")
@ParameterizedClass
@EnumSource(SandboxLevel.class)
class CommandScriptTest {
  private final SandboxLevel level;
  @TempDir private Path run;

  CommandScriptTest(SandboxLevel level) {
    this.level = level;
  }

  @Test
  void everyByteArrivesInArgumentsAndVariables() throws IOException {
    String bytes =
        IntStream.range(1, 256).mapToObj(Character::toString).collect(Collectors.joining());
    String word = FileNames.fromBytes(bytes.getBytes(ISO_8859_1));
    ObjectNode payload = SandboxedCommand.payload("printf '[%s]' \"$0\" \"$@\" \"$ALL\"");
    payload.withArray("command").add(word).add("").add("@file").add("*");
    payload.withObject("env").put("ALL", word).put("LANG", "nn_NO.UTF-8");

    assertThat(output(payload)).isEqualTo("[%s][][@file][*][%<s]".formatted(bytes));
  }

  @Test
  void argumentsBeyondTheLimitsOfBubblewrapAndOfOneVariableArrive() throws IOException {
    ObjectNode payload = SandboxedCommand.payload("echo $#; printf %s \"$@\" | wc -c; env");
    payload.withArray("command").add("sh");
    IntStream.range(0, 20_000).forEach(_ -> payload.withArray("command").add("€€€'"));

    assertThat(output(payload)).startsWith("20000\n200000\n").doesNotContain("GRAPEVINE_SCRIPT");
  }

  @Test
  void commandHasTheUmaskOfItsRequester() throws IOException {
    assertThat(output(SandboxedCommand.payload("umask").put("umask", "0057"))).isEqualTo("0057\n");
  }

  private String output(ObjectNode payload) throws IOException {
    assumeTrue(Linux.IS_HERE, "needs Linux");
    ReadablePaths readable = new ReadablePaths(InstalledPrograms.readable(List.of()), List.of());
    try (var command =
        new SandboxedCommand(level, run.toRealPath(), Optional.empty(), readable, payload)) {
      assertThat(command.exitStatus()).isZero();
      command.processes.end(SandboxedCommand.PATIENCE);
      return Files.readString(command.supervisor.stdout(), ISO_8859_1);
    }
  }
}
