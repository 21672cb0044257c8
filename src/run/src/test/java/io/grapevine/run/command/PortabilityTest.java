package io.grapevine.run.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.cli.commands.Arguments;
import io.grapevine.os.Platform;
import io.grapevine.run.folder.Project;
import io.grapevine.run.folder.SendMemory;
import io.grapevine.run.git.TrackedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The binaries are for RISC-V, so that none of them suits the machine of the tests. */
class PortabilityTest {
  private static final String ELF = "7f454c46" + "00".repeat(14) + "f300";
  private static final String PE = "4d5a" + "00".repeat(58) + "40000000" + "504500006486";
  private static final Lender BOARD = new Lender("1", "board", Platform.of("linux", "riscv64"));
  private static final Lender NAS = new Lender("2", "nas", Platform.of("linux", "arm"));

  private Path home;
  private Project project;
  private List<Lender> lenders = List.of(BOARD, NAS);

  @BeforeEach
  void createProject(@TempDir Path folder) throws IOException {
    home = folder.toRealPath();
    project = new Project(Files.createDirectory(home.resolve("project")), "");
    Files.writeString(project.root().resolve("go.sh"), "#!/usr/bin/env -S ruby -w\r\nputs 1");
    Files.writeString(project.root().resolve("old.sh"), "#! /opt/bin/bash -e\n");
    binary("app", ELF);
    binary("node_modules/a/addon.node", ELF);
  }

  @ParameterizedTest
  @CsvSource({
    "cffaedfe0c000001, macOS on aarch64",
    "cffaedfe07000001, macOS on amd64",
    "cafebabe00000002, macOS",
    "cafebabe00000045, ''",
    "7f454c4602010100000000000000000003003e00, Linux on amd64",
    "7f454c460201010000000000000000000300b700, Linux on aarch64",
    "4d5a, ''",
    "'', ''"
  })
  void headerTellsThePlatform(String hex, String platform) {
    FileHeader header = new FileHeader(HexFormat.of().parseHex(hex));

    assertThat(header.platform().map(Platform::toString).orElse("")).isEqualTo(platform);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          python3 train.py            | {}
          ./go.sh                     | {interpreter=ruby}
          ./old.sh                    | {interpreter=/opt/bin/bash}
          --env PATH=bin ./go.sh      | {}
          ./app                       | {arch=riscv64, os=linux}
          timeout 5 ./app             | {arch=riscv64, os=linux}
          sh -c cd;./app>out          | {arch=riscv64, os=linux}
          --on nas timeout 5 ./app    | {}
          --os any ./app              | {}
          --os macos/arm64 ./app      | {arch=aarch64, os=macos}
          --image debian ./app        | {arch=riscv64}
          ./build.BAT                 | {os=windows}
          .venv/Scripts/python        | {os=windows}
          .venv/bin/python            | {os=linux,macos}
          --with node_modules npm t   | {arch=riscv64, os=linux}
          """)
  void runIsRestrictedByWhatItStartsOrSends(String line, String members) throws IOException {
    assertThat(new TreeMap<>(examine(line).members())).hasToString(members);
  }

  @Test
  void binaryThatTheCommandMayBuildAnewDoesNotHoldItBackWithoutSuchAMachine() throws IOException {
    lenders = List.of(NAS);

    assertThat(examine("sh -c make;./app").members()).isEmpty();
    assertThat(examine("./app").reason()).startsWith("./app is built for Linux on riscv64");
  }

  @Test
  void programForWindowsNeedsItAndRunsInNoContainer() throws IOException {
    binary("setup", PE);

    assertThat(examine("./setup").members()).isEqualTo(Map.of("os", "windows", "arch", "amd64"));
    assertThatThrownBy(() -> examine("--image debian ./setup")).hasMessageContaining("container");
  }

  @Test
  void compiledFilesMakeTheirPlatformPreferredAndAreNamedForOthers() throws IOException {
    Portability make = examine("make");

    assertThat(make.preferences())
        .extracting(it -> it.get("value"))
        .containsExactly("linux", "riscv64");
    assertThat(make.warnings(List.of()))
        .containsExactly("built for Linux on riscv64, and of no use on nas: app");
    assertThat(make.warnings(List.of(BOARD.peerId()))).isEmpty();
  }

  @Test
  void fileThatNoMachineCanHaveBuiltChangesNothing() throws IOException {
    lenders = List.of(NAS);
    Portability make = examine("make");

    assertThat(make.preferences())
        .extracting(it -> it.get("value"))
        .containsExactly(Platform.CURRENT.os(), Platform.CURRENT.arch());
    assertThat(make.warnings(List.of())).isEmpty();
  }

  private void binary(String path, String hex) throws IOException {
    Path file = project.root().resolve(path);
    Files.createDirectories(file.getParent());
    boolean _ = Files.write(file, HexFormat.of().parseHex(hex)).toFile().setExecutable(true);
  }

  private Portability examine(String line) throws IOException {
    Arguments arguments = Arguments.parse(List.of(("run " + line).split(" ", -1)));
    RunSources sources =
        new RunSources(
            project,
            RunSources.with(project, arguments.all(RunOption.WITH)),
            List.of(),
            List.of(),
            List.of(),
            root -> new TrackedFiles(root, home.resolve("cache"), Map.of()),
            SendMemory.empty());
    return new Portability(arguments, arguments.operands(), project, sources, () -> lenders);
  }
}
