package io.grapevine.run.send;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.cli.commands.Arguments;
import io.grapevine.job.selection.Requirement;
import io.grapevine.os.Platform;
import io.grapevine.run.git.TrackedFiles;
import io.grapevine.run.request.RunOption;
import io.grapevine.run.rules.Project;
import io.grapevine.run.rules.SendMemory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PortabilityTest {
  private Path home;
  private Project project;

  @BeforeEach
  void createProject(@TempDir Path folder) throws IOException {
    home = folder.toRealPath();
    project = new Project(Files.createDirectory(home.resolve("project")), "");
    Files.writeString(project.root().resolve("go.sh"), "#!/usr/bin/env -S ruby -w\r\nputs 1");
    Files.writeString(project.root().resolve("old.sh"), "#! /opt/bin/bash -e\n");
    Files.write(project.root().resolve("app"), new byte[] {0x7f, 'E', 'L', 'F'});
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          python3 train.py            | {}
          ./go.sh                     | {interpreter=ruby}
          ./old.sh                    | {interpreter=/opt/bin/bash}
          ./app                       | {arch=ARCH, os=OS}
          ./not-built-yet             | {}
          timeout 5 ./app             | {}
          --on nas ./app              | {}
          --os any ./app              | {}
          --os macos/arm64 ./app      | {arch=aarch64, os=macos}
          --image debian ./app        | {arch=ARCH}
          """)
  void runIsRestrictedOnlyByTheFileThatItStarts(String line, String members) throws IOException {
    assertThat(new TreeMap<>(examine(line).members()))
        .hasToString(
            members.replace("OS", Platform.CURRENT.os()).replace("ARCH", Platform.CURRENT.arch()));
  }

  @Test
  void runPrefersThePlatformOfThisMachine() throws IOException {
    assertThat(examine("make").preferences())
        .extracting(Requirement::value)
        .containsExactly(Platform.CURRENT.os(), Platform.CURRENT.arch());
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
    return new Portability(arguments, arguments.operands().getFirst(), project, sources);
  }
}
