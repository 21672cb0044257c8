package io.grapevine.run.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.cli.commands.Arguments;
import io.grapevine.run.rules.Project;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.WINDOWS)
class WindowsArgumentsTest {
  private final Path home;
  private final Path root;

  WindowsArgumentsTest(@TempDir Path home) throws IOException {
    this.home = home.toRealPath();
    root = this.home.resolve("project");
  }

  @BeforeEach
  void createProject() throws IOException {
    Files.createFile(Files.createDirectories(root.resolve("sub")).resolve("a.txt"));
  }

  @Test
  void pathOutsideTheProjectIsRefusedWithItsRemedy() {
    for (String path : List.of("..\\x", "Q:\\data\\x", "q:/data/x", "--in=" + home.resolve("x"))) {
      assertThatThrownBy(() -> request("cat", path).requireReachablePaths(home))
          .hasMessageContaining("and write x in the command");
    }
    assertThatThrownBy(() -> request("cat", root + "\\sub\\a.txt").requireReachablePaths(home))
        .hasMessageContaining("Write ./sub/a.txt");
  }

  @Test
  void wordThatIsNoPathHerePasses() throws IOException {
    request("bazel", "//a:b", "/usr/bin/env", "../*", "s/a:b/").requireReachablePaths(home);
    request("cmd", "/c", "dir", "Q:\\data").requireReachablePaths(home);
    assertThat(request("--each", "a:b", "echo", "{}").ownPaths(0)).isEmpty();
  }

  @Test
  void onlyAnExistingFileGetsSlashes() throws IOException {
    assertThat(
            request("grep", "sub\\d", "\\.", ".\\sub\\a.txt", "-f=sub\\").ownMembers(0, Map.of()))
        .containsEntry("command", List.of("grep", "sub\\d", "\\.", "./sub/a.txt", "-f=sub/"));
    assertThat(request("cmd", "/c", "type", "sub\\a.txt").ownMembers(0, Map.of()))
        .containsEntry("command", List.of("cmd", "/c", "type", "sub\\a.txt"));
  }

  @Test
  void outTakesBackslashesAndDrives() throws IOException {
    assertThat(request("--out", ".\\dist\\*.exe", "--out", root + "\\a\\b", "make").out(0))
        .containsExactly("dist/*.exe", "a/b");
    assertThatThrownBy(() -> request("--out", "Q:\\dist", "make"))
        .hasMessageContaining("not inside the project");
  }

  private RunRequest request(String... words) throws IOException {
    Arguments arguments =
        Arguments.parse(Stream.concat(Stream.of("run"), Stream.of(words)).toList());
    Items items = Items.parse(arguments.all(RunOption.EACH), InputStream.nullInputStream(), '\n');
    return new RunRequest(arguments, items, new Project(root, ""));
  }
}
