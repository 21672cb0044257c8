package io.grapevine.run.request;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.cli.client.UsageException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PlaceholdersTest {
  private static final String HOSTILE = "a  'b' \"c\" $(echo d) `echo e` \\ ; * $HOME\n) #";

  private static Placeholders of(String name, String... values) {
    return new Placeholders(new Items(Map.of(name, List.of(values))));
  }

  @Test
  void namedListLeavesAllOtherBraces() throws IOException {
    assertThat(of("x", "{x}7").fill("{print {x}} {} {.} ${x} {x,y}", 0))
        .isEqualTo("{print {x}7} {} {.} ${x} {x,y}");
  }

  /** The values are those that GNU parallel gives. */
  @ParameterizedTest
  @CsvSource({
    "in/a.b.wav, in/a.b a.b.wav a.b in",
    "in.d/a, in.d/a a a in.d",
    "a.wav, a a.wav a .",
    "/a, /a a a /"
  })
  void suffixSelectsAPartOfAPath(String path, String parts) throws IOException {
    assertThat(of("", path).fill("{.} {/} {/.} {//}", 0)).isEqualTo(parts);
    assertThat(of("a.f", path).fill("{a.f.} {a.f/} {a.f/.} {a.f//}", 0)).isEqualTo(parts);
  }

  @ParameterizedTest
  @ValueSource(strings = {"{nmae}", "{nam}", "{names}", "{Name}", "{nome/.}"})
  void misspeltNameIsRefused(String typo) {
    assertThatThrownBy(() -> of("name", "a").requireUsedIn(List.of("{name}", typo)))
        .hasMessageContaining("Write {name}");
  }

  @Test
  void listCountsAsUsedByItsVariable() {
    assertThat(of("model.lr", "1").variables(0)).isEqualTo(Map.of("model_lr", "1"));
    assertThatCode(() -> of("seed", "1").requireUsedIn(List.of("echo ${seed} {print}")))
        .doesNotThrowAnyException();
    assertThatThrownBy(() -> of("seed", "1").requireUsedIn(List.of("echo {}")))
        .hasMessageContaining("Write {seed}");
  }

  @Test
  void emptyFlagIsNoArgumentAndAnotherEmptyValueIsOne() throws IOException {
    assertThat(of("", "", "--fast").command(List.of("x", "{}"), 0)).containsExactly("x");
    assertThat(of("", "", "fast").command(List.of("x", "{}"), 0)).containsExactly("x", "");
  }

  /** The shell is the judge. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "printf %s {}",
        "printf %s \"{}\"",
        "printf %s '{}'",
        "printf %s \"$(printf %s {})\"",
        "printf %s \"$(printf %s \"{}\")\"",
        "true \"it's\" '\"' \\' \"$(true)\" ${HOME}; (printf %s {}) | cat"
      })
  void valueInAShellScriptIsOneLiteralWord(String script) throws Exception {
    List<String> command = of("", HOSTILE).command(List.of("env", "sh", "-ec", script), 0);

    Process shell = new ProcessBuilder(command).redirectErrorStream(true).start();

    assertThat(new String(shell.getInputStream().readAllBytes(), UTF_8)).isEqualTo(HOSTILE);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "eval echo {}",
        "echo `echo {}`",
        "cat <<E\n{}\nE",
        "echo $(( {} ))",
        "sh -c 'echo {}'",
        "echo {} | sh",
        "# it's\necho {}",
        "echo ${x:-{}}"
      })
  void valueThatCannotBeQuotedIsRefusedUnlessItIsPlain(String script) throws IOException {
    List<String> words = List.of("/bin/bash", "-eo", "pipefail", "-c", script);

    assertThatThrownBy(() -> of("", HOSTILE).command(words, 0))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining("GRAPEVINE_ITEM");
    assertThat(of("", "a/1.x").command(words, 0).getLast())
        .isEqualTo(script.replace("{}", "a/1.x"));
  }

  @Test
  void valueThatWouldEndAStringOfAnotherLanguageIsRefused() throws IOException {
    List<String> words = List.of("uv", "run", "python3", "-c", "open('{}')");

    assertThat(of("", "my notes").command(words, 0)).endsWith("open('my notes')");
    assertThatThrownBy(() -> of("", "it's").command(words, 0)).isInstanceOf(UsageException.class);
  }

  @Test
  void argumentsOfAScriptAndAListOfCommandsStayAsTheyAre() throws IOException {
    Placeholders placeholders = of("", "a; b");

    assertThat(placeholders.command(List.of("sh", "-c", "x", "-", "f{}"), 0)).endsWith("fa; b");
    assertThat(placeholders.command(List.of("sh", "x.sh", "-c", "f{}"), 0)).endsWith("fa; b");
    assertThat(placeholders.command(List.of("sh", "-c", "{}"), 0)).endsWith("a; b");
  }
}
