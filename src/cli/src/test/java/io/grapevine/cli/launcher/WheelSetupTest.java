package io.grapevine.cli.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.cli.client.FakeTerminal;
import io.grapevine.testing.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WheelSetupTest {
  @TempDir private Path home;

  @Test
  void commandRunsWithoutThePythonEnvironment() throws IOException {
    assertThat(Programs.run(home, setUp("25.1", "old jar"))).isEqualTo("25.1 old jar");
  }

  @Test
  void wordsFromBeforeAnUpgradeStartTheNewVersion() throws IOException {
    List<String> service = setUp("25.1", "old jar");

    setUp("25.2", "new jar");

    assertThat(Programs.run(home, service)).isEqualTo("25.2 new jar");
  }

  @Test
  void upgradeKeepsTheRuntimeOfARunningPeerAndNoOlderOne() throws IOException {
    setUp("25.1", "jar");
    Path oldest = runtimes().getFirst();
    assertThat(oldest.toFile().setLastModified(0)).isTrue();

    setUp("25.2", "jar");
    assertThat(runtimes()).hasSize(2).contains(oldest);
    setUp("25.3", "jar");
    assertThat(runtimes()).hasSize(2).doesNotContain(oldest);
  }

  private List<Path> runtimes() throws IOException {
    return ProgramFiles.list(home.resolve("program"), "java-*");
  }

  /** Sets up from an environment, deletes that, and returns the words that start the command. */
  private List<String> setUp(String version, String jar) throws IOException {
    Path environment = home.resolve("environment");
    Path runtime = environment.resolve("runtime");
    ProgramFiles.writeScript(
        runtime.resolve("bin/java"),
        """
        #!/bin/sh
        while [ $# -gt 0 ] && [ "$1" != -jar ]; do shift; done
        printf '%s ' && cat "$2"
        """
            .formatted(version));
    Files.writeString(runtime.resolve("release"), version);
    Path source = Files.writeString(environment.resolve("grapevine.jar"), jar);
    Path folder = home.resolve("program");

    WheelSetup.setUp(folder, version + jar, source, runtime, new FakeTerminal(home).in(home));

    assertThat(ProgramFiles.delete(environment)).isTrue();
    List<String> lines = Files.readAllLines(folder.resolve("wheel-command"));
    assertThat(lines.getFirst()).isEqualTo(version + jar);
    return lines.subList(1, lines.size());
  }
}
