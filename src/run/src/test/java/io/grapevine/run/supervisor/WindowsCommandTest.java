package io.grapevine.run.supervisor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.run.system.WindowsCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class WindowsCommandTest {
  private final SortedMap<String, String> variables = WindowsCommand.newVariables();
  private final Path bin;
  private final Path project;

  WindowsCommandTest(@TempDir Path machine) throws IOException {
    bin = Files.createDirectory(machine.resolve("bin"));
    project = Files.createDirectory(machine.resolve("project"));
    variables.put("Path", machine.resolve("missing") + ";;" + bin);
    for (String name : List.of("cmd.exe", "python.exe", "sh.exe", "npm", "npm.cmd")) {
      Files.createFile(bin.resolve(name));
    }
  }

  @Test
  void argumentsAreQuotedForTheCRuntime() throws Exception {
    assertThat(
            line("python", "a/b.py", "", "a b", "*.txt", "say \"hi\"", "a b\\", "\\\\\"", "c:\\x"))
        .endsWith(
            " a/b.py \"\" \"a b\" \"*.txt\" \"say \\\"hi\\\"\" \"a b\\\\\" \"\\\\\\\\\\\"\" c:\\x");
  }

  @Test
  void programIsFoundByPathAndExtensionButNotInTheProject() throws Exception {
    Files.createFile(project.resolve("own.exe"));

    assertThat(command("python3").program()).isEqualTo(bin.resolve("python.exe"));
    assertThat(command("./own").program()).isEqualTo(project.resolve("own.exe"));
    assertThatThrownBy(() -> command("own")).hasMessage("own: not found");
  }

  @Test
  void batchFileGetsSpecialCharactersInQuotes() throws Exception {
    assertThat(line("npm", "test", "a&calc", "x=1"))
        .endsWith("/v:off /s /c \"\"" + bin.resolve("npm.cmd") + "\" test \"a&calc\" \"x=1\"\"");
  }

  @ParameterizedTest
  @ValueSource(strings = {"\"&calc", "%PATH%", "a\ncalc", "a\rb"})
  void batchFileRefusesAnArgumentThatCouldBecomeCode(String argument) {
    assertThatThrownBy(() -> command("npm", argument)).hasMessageContaining("cannot safely");
  }

  @Test
  void lineForCmdArrivesAsItIs() throws Exception {
    assertThat(line("cmd", "/c", "echo \"a b\" & dir")).endsWith(" /s /c \"echo \"a b\" & dir\"");
  }

  @Test
  void scriptGoesToTheInterpreterOfThisMachine() throws Exception {
    Files.writeString(project.resolve("a"), "#!/usr/bin/env -S python3 -u\r\n");
    Files.writeString(project.resolve("b"), "#! /bin/sh\n");
    Files.writeString(project.resolve("c"), "#!/usr/bin/perl\n");
    Files.writeString(project.resolve("d"), "\u007fELF");

    assertThat(line("./a", "1")).containsSubsequence("python.exe\" -u ", "/project/a", " 1");
    assertThat(command("./b").program()).isEqualTo(bin.resolve("sh.exe"));
    assertThatThrownBy(() -> command("./c")).hasMessageContaining("needs perl");
    assertThatThrownBy(() -> command("./d")).hasMessageContaining("no program for Windows");
  }

  @Test
  void lineThatWindowsWouldCutIsRefused() {
    assertThatThrownBy(() -> command("npm", "x".repeat(9_000))).hasMessageContaining("too long");
  }

  @ParameterizedTest
  @CsvSource({"0, 0", "3, 3", "256, 255", "-1, 255", "-1073741510, 130"})
  void exitCodeOfThirtyTwoBitsStaysAFailure(int exitCode, int status) {
    assertThat(WindowsProcess.statusOf(exitCode)).isEqualTo(status);
  }

  @ParameterizedTest
  @CsvSource({
    "Asia/Tokyo,",
    "Etc/UTC,",
    "CET,",
    "UTC, UTC",
    "GMT-01:00, GMT-01:00",
    "EST5EDT, EST5EDT"
  })
  void timeZoneArrivesOnlyInAFormThatTheCRuntimeReads(String sent, @Nullable String passed) {
    assertThat(WindowsCommand.variables(Map.of(), Map.of("TZ", sent)).get("TZ")).isEqualTo(passed);
  }

  private WindowsCommand command(String... words) throws Exception {
    return WindowsCommand.of(List.of(words), project, variables);
  }

  private String line(String... words) throws Exception {
    return command(words).line();
  }
}
