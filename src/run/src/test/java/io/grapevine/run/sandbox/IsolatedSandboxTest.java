package io.grapevine.run.sandbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.run.system.InstalledPrograms;
import io.grapevine.run.system.Linux;
import io.grapevine.run.system.ReadablePaths;
import io.grapevine.run.worker.SandboxedCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What only the level {@code isolated} has: paths of its own. */
@Tag("slow")
class IsolatedSandboxTest {
  @TempDir private Path machine;

  @BeforeEach
  void needLinux() {
    assumeTrue(Linux.IS_HERE, "needs Linux");
  }

  @ParameterizedTest
  @ValueSource(strings = {"/home/alice/shop", "/Users/alice/a b", "/tmp/x/y", "/mnt/--bind"})
  void projectHasThePathThatItHasAtTheRequester(String path) throws IOException {
    assertThat(output(path, "pwd -P; touch made")).isEqualTo(path + "\n");
    assertThat(machine.resolve("run/project/made")).exists();
  }

  static Stream<String> unfitPaths() {
    return Stream.of(
        "/",
        "/usr",
        "/usr/src/app",
        "/etc",
        "/lib64",
        "/proc/1",
        "/dev/shm/x",
        "/sys/x",
        "/tmp",
        "/var",
        "/var/tmp/x",
        "/sandbox/home/x",
        "/home/../etc",
        "//etc",
        "relative",
        "C:\\shop",
        "--bind",
        "/a\0b",
        "/" + "x".repeat(256),
        "/x".repeat(600),
        System.getProperty("user.home"));
  }

  @ParameterizedTest
  @MethodSource("unfitPaths")
  void projectHasAFixedPathIfItsOwnIsTakenOrMalformed(String path) throws IOException {
    Sandbox.Layout layout = SandboxedCommand.layout("test", machine, Optional.of(path), readable());

    assertThat(IsolatedSandbox.projectPath(layout)).hasToString("/sandbox/project");
  }

  @Test
  void projectDoesNotCoverADirectoryThatTheOwnerHasOpened() throws IOException {
    Path opened = Files.createDirectory(machine.resolve("opened"));
    Files.writeString(opened.resolve("corpus"), "words");

    assertThat(output(opened.toString(), "pwd; cat " + opened + "/corpus"))
        .isEqualTo("/sandbox/project\nwords");
  }

  @Test
  void linksOfAnEarlierStartMisleadNoMount() throws IOException {
    Path outside = Files.createDirectory(machine.resolve("outside"));
    output("/shop", "for d in /tmp ~ .; do ln -s /oldroot%s $d/a; done".formatted(outside));

    assertThat(output("/tmp/a/b", "pwd -P")).isEqualTo("/tmp/a/b\n");
    assertThat(outside).isEmptyDirectory();
  }

  @Test
  void writeBesideTheProjectFailsRatherThanVanishes() throws IOException {
    assertThat(output("/home/alice/shop", "touch ../out || echo refused")).isEqualTo("refused\n");
  }

  @Test
  void readablePathThatIsReachedThroughSeveralLinksKeepsItsName() throws IOException {
    Files.writeString(Files.createDirectory(machine.resolve("real")).resolve("file"), "found");
    Files.createSymbolicLink(machine.resolve("between"), Path.of("real"));
    Path opened = Files.createSymbolicLink(machine.resolve("opened"), Path.of("between"));

    assertThat(output("/shop", "cat " + opened + "/file")).isEqualTo("found");
  }

  @Test
  void secretThatAppearsDuringTheRunStaysClosed() throws IOException {
    Path opened = Files.createDirectory(machine.resolve("opened"));
    String script =
        "echo up; until [ -e go ]; do sleep 0.01; done; cat %s/secret || echo closed"
            .formatted(opened);
    try (SandboxedCommand command = start("/shop", script)) {
      command.awaitOutput("up");

      Files.writeString(opened.resolve("secret"), "key");
      Files.createFile(machine.resolve("run/project/go"));

      assertThat(command.output()).isEqualTo("up\nclosed\n");
    }
  }

  private ReadablePaths readable() throws IOException {
    return new ReadablePaths(
        InstalledPrograms.readable(List.of(machine.resolve("opened"))),
        List.of(machine.resolve("opened/secret")));
  }

  private SandboxedCommand start(String path, String script) throws IOException {
    return new SandboxedCommand(
        SandboxLevel.ISOLATED, machine.resolve("run"), Optional.of(path), readable(), script);
  }

  private String output(String path, String script) throws IOException {
    try (SandboxedCommand command = start(path, script)) {
      return command.output();
    }
  }
}
