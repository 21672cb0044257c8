package io.grapevine.run.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.cli.client.FakeTerminal;
import io.grapevine.cli.client.Terminal;
import io.grapevine.run.folder.Project;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What goes along with a run that starts in the home folder. Nobody answers questions. */
class RunFilesTest {
  private final Path home;
  private final FakeTerminal user;

  RunFilesTest(@TempDir Path top) throws IOException {
    home = top.toRealPath().resolve("home");
    user = new FakeTerminal(home);
    create("notes");
  }

  private void create(String path) throws IOException {
    Files.createDirectories(home.resolve(path).resolveSibling(""));
    Files.createFile(home.resolve(path));
  }

  private Set<String> sent(String... words) throws IOException {
    RunRecord run = new RunRecord(1, home.resolveSibling("record"));
    Terminal terminal = user.in(home);
    run.words = List.of(words);
    run.folder = home;
    run.project = Project.around(home, terminal.home());
    run.items = new Items(Map.of());
    return new RunFiles(terminal, terminal.peer(List.of()), run).list().sizes().keySet();
  }

  @ParameterizedTest
  @ValueSource(strings = {"hostname", "echo footnotes notes.txt"})
  void homeStaysIfTheCommandNamesNoFileOfIt(String line) throws IOException {
    assertThat(sent("run", "--", "sh", "-c", line)).isEmpty();
    assertThat(user.errors()).contains("no files go along from your home folder");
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
  @DisabledOnOs(OS.WINDOWS)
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
