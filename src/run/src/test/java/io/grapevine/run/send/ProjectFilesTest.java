package io.grapevine.run.send;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.cli.client.FakeTerminal;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.run.request.Items;
import io.grapevine.run.rules.Project;
import io.grapevine.run.store.ProjectCache;
import io.grapevine.run.store.User;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What goes along with a run that starts in the home folder. Nobody answers questions. */
class ProjectFilesTest {
  private final Path home;
  private final FakeTerminal user;

  ProjectFilesTest(@TempDir Path top) throws IOException {
    home = top.toRealPath().resolve("home");
    user = new FakeTerminal(home);
    create("notes");
  }

  private void create(String path) throws IOException {
    Files.createDirectories(home.resolve(path).resolveSibling(""));
    Files.createFile(home.resolve(path));
  }

  private ProjectFiles files(String... words) throws IOException {
    return new ProjectFiles(
        new ProjectCache(home.resolveSibling("data")),
        new User(user.environment, ""),
        Arguments.parse(List.of(words)),
        new Items(Map.of()),
        Project.around(home, user.in(home).home()),
        List.of());
  }

  private Set<String> sent(String... words) throws IOException {
    return files(words).scanWithConsent(_ -> {}, _ -> false).sizes().keySet();
  }

  @ParameterizedTest
  @ValueSource(strings = {"hostname", "echo footnotes notes.txt"})
  void homeStaysIfTheCommandNamesNoFileOfIt(String line) throws IOException {
    assertThat(sent("run", "--", "sh", "-c", line)).isEmpty();
    assertThat(files("run", "--", "sh", "-c", line).withholdsHome()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"notes", "wc <./notes", "wc *", "."})
  void homeNeedsAgreementIfTheCommandNamesAFileOfIt(String line) {
    assertThatThrownBy(() -> sent("run", "--", "sh", "-c", line))
        .hasMessageStartingWith("Nothing was sent");
  }

  @Test
  void homeGoesWithYesAndFromThenOn() throws IOException {
    assertThat(sent("run", "--yes", "--", "hostname")).containsExactly("notes");
    assertThat(sent("run", "--", "hostname")).containsExactly("notes");
  }

  @Test
  void homeBehindASymlinkIsStillTheHome() throws IOException {
    Path link = Files.createSymbolicLink(home.resolveSibling("link"), home);
    user.environment.put("HOME", link.toString());

    assertThat(sent("run", "--", "hostname")).isEmpty();
    assertThatThrownBy(() -> sent("run", "--", "cat", "notes"))
        .hasMessageStartingWith("Nothing was sent");
  }

  @Test
  void installedProgramNeverGoesWithTheHome() throws IOException {
    create(".local/share/grapevine-run/grapevine.jar");
    create(".local/share/grapevine/grapevine.jar");
    create(".local/share/grapevine/program/grapevine.jar");
    create(".local/share/uv/tools/grapevine-run/pyvenv.cfg");
    create(".local/share/uv/tools/grapevine-run/lib/grapevine.jar");

    assertThat(sent("run", "--yes", "--", "hostname")).containsExactly("notes");
  }
}
