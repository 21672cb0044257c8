package io.grapevine.run.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.run.git.Shell;
import io.grapevine.run.git.TrackedFiles;
import io.grapevine.run.rules.IgnoreRules.Match;
import io.grapevine.testing.Randomised;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class IgnoreRulesTest {
  private static final List<String> FOLDERS = List.of("a", "b", "ab");
  private static final List<String> FILES =
      List.of("aa", "ba", "a.c", "B.c", "c", "1", "]", "-", "*", "a b", "a ", "#a", "!a");
  private static final List<String> PIECES =
      List.of(
          ("a,a,a,b,b,c,.c,*,*,*,?,[ab],[!a],[^b],[a-c],[c-a],[]a],[a-],[--a],[\\]],[a/],[,[[:alpha:]],[[:digit:][:upper:]],[[:punct:]],[[:no:]],[[:a],\\*,\\a,\\"
               + " ,\\#,\\!,#,!, ,\\")
              .split(","));

  @TempDir Path top;

  private static IgnoreRules rules(String text) throws IOException {
    return IgnoreRules.NONE.plus("", new ByteArrayInputStream(text.getBytes(UTF_8)));
  }

  @ParameterizedTest
  @CsvSource({
    "*.py[cod], a/b.pyc, true",
    "[Ss]ecrets.json, Secrets.json, true",
    "data/, data, false",
    "/data, a/data, false",
    "a/**/c, a/c, true",
    "a/**, a, false",
    "\ufeffa, a, true",
    "é*, été, true",
    "?, é, false",
    "??, é, true"
  })
  void lineMatchesAFileAsInGit(String line, String file, boolean isExcluded) throws IOException {
    assertThat(rules(line + "\r\n").match(file, false) == Match.EXCLUDED).isEqualTo(isExcluded);
  }

  /** A matcher that backtracks at each star would not finish this in a lifetime. */
  @Test
  void hostilePatternEnds() throws IOException {
    IgnoreRules rules = rules("*a".repeat(100) + "b?\n" + "**/a/".repeat(40) + "b/?");

    assertThat(rules.match("a".repeat(250), false)).isEqualTo(Match.NONE);
    assertThat(rules.match("a/".repeat(99) + "a", false)).isEqualTo(Match.NONE);
  }

  @Test
  void rulesOfMoreThan64KibAreRefused() {
    assertThatThrownBy(() -> rules("a\n".repeat(33_000))).hasMessageContaining("64 KiB");
  }

  @Test
  @Tag("nightly")
  void randomRulesLeaveOutWhatGitIgnores() {
    Randomised.runs(Integer.getInteger("grapevine.ignore.runs", 2)).check(this::compareWithGit);
  }

  private void compareWithGit(RandomGenerator random) throws Exception {
    Path root = Files.createTempDirectory(top, "project").toRealPath();
    List<String> files = new ArrayList<>();
    for (int i = 0; i < 60; i++) {
      fill(root, "case" + i, 0, random, files);
    }
    Shell shell = Shell.withGitConfig(top);
    Files.writeString(top.resolve("paths"), String.join("\0", files));
    String verdicts =
        shell.run(
            root, "git init -q; git -c core.ignoreCase=false check-ignore -z --stdin <../paths");
    Set<String> ignored = Set.of(verdicts.split("\0"));
    TrackedFiles tracked = new TrackedFiles(root, top.resolve("cache"), shell.environment());

    Set<String> sent =
        new TreeSet<>(
            new Selection(root, tracked, Map.of(), SendMemory.empty()).list().sizes().keySet());
    FileRules rules = FileRules.atRequester(root, Tree.EMPTY, List.of(), List.of());

    for (String file : files) {
      assertThat(!sent.contains(file)).as("left out: %s", file).isEqualTo(ignored.contains(file));
      assertThat(rules.isCache(file, false)).as("cache: %s", file).isEqualTo(!sent.contains(file));
    }
  }

  private static void fill(
      Path root, String folder, int depth, RandomGenerator random, List<String> files)
      throws IOException {
    Path place = Files.createDirectories(root.resolve(folder));
    if (depth == 0 || random.nextInt(4) == 0) {
      StringBuilder text = new StringBuilder();
      for (int lines = random.nextInt(1, 9); lines > 0; lines--) {
        text.append(line(random)).append('\n');
      }
      Files.writeString(place.resolve(".gitignore"), text);
      Files.writeString(place.resolve(FileRules.IGNORE_FILE), text);
    }
    for (String name : FILES) {
      if (random.nextInt(4) == 0) {
        Files.createFile(place.resolve(name));
        files.add(FileNames.join(folder, name));
      }
    }
    for (String name : FOLDERS) {
      if (random.nextInt(4) > depth) {
        fill(root, folder + "/" + name, depth + 1, random, files);
      }
    }
  }

  /** No name has two stars beside other text, which git has read differently over its versions. */
  private static String line(RandomGenerator random) {
    List<String> names = new ArrayList<>();
    for (int count = Math.max(1, random.nextInt(4)); count > 0; count--) {
      String name = PIECES.get(random.nextInt(PIECES.size()));
      if (random.nextInt(3) == 0) {
        name = (name + PIECES.get(random.nextInt(PIECES.size()))).replace("**", "*");
      }
      names.add(random.nextInt(6) == 0 ? "**" : name);
    }
    String pattern = String.join("/", names).replace("\\/", "/");
    return (random.nextInt(3) == 0 ? "!" : "")
        + (random.nextInt(5) == 0 ? "/" : "")
        + pattern
        + (random.nextInt(5) == 0 ? "/" : "");
  }
}
