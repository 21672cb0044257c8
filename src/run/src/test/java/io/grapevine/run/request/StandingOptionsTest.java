package io.grapevine.run.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.cli.client.FakeTerminal;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.commands.Arguments;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StandingOptionsTest {
  private final Terminal terminal;

  StandingOptionsTest(@TempDir Path home) {
    terminal = new FakeTerminal(home).in(home);
  }

  @Test
  void optionsOfTheFileComeBeforeThoseOfTheCommandLine() throws IOException {
    write("# for npm\n--with ~/my files/.npmrc\n\n  --cpus=2\n--git-history\n");

    Arguments arguments = parse("run --with data make --cpus 9");

    assertThat(arguments.all(RunOption.WITH))
        .containsExactly(terminal.home() + "/my files/.npmrc", "data");
    assertThat(arguments.all(RunOption.CPUS)).containsExactly("2");
    assertThat(arguments.has(RunOption.GIT_HISTORY)).isTrue();
    assertThat(arguments.operands()).containsExactly("make", "--cpus", "9");
  }

  @Test
  void optionOfTheCommandLinePrevails() throws IOException {
    write("--cpus 2");

    assertThat(parse("run --cpus 4 make").all(RunOption.CPUS)).endsWith("4");
  }

  @Test
  void freshRunGetsNone() throws IOException {
    write("--with ~/.npmrc");

    assertThat(parse("run --fresh make").all(RunOption.WITH)).isEmpty();
  }

  @Test
  void fileNeedNotExist() throws IOException {
    assertThat(parse("run make").words()).containsExactly("run", "make");
  }

  @ParameterizedTest
  @ValueSource(strings = {"rm -r", "--no-such-option", "--with", "--git-history sh", "--"})
  void lineThatIsNoOptionIsRefused(String line) throws IOException {
    write(line);

    assertThatThrownBy(() -> parse("run make"))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining("run-options has the line \"" + line);
  }

  private void write(String text) throws IOException {
    Files.writeString(
        Files.createDirectories(StandingOptions.folder(terminal)).resolve("run-options"), text);
  }

  private Arguments parse(String line) throws IOException {
    return StandingOptions.addTo(Arguments.parse(List.of(line.split(" "))), terminal);
  }
}
