package io.grapevine.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** SQLite finds a table without its schema, so most tests would not notice a missing one. */
class StatementSourcesTest {
  @Test
  void statementsNameTheirSchemaAndTheirParameters() throws IOException {
    List<String> tables = new ArrayList<>(List.of("grapevine_migrations"));
    List<String> statements = new ArrayList<>();
    for (Path file : mainSources()) {
      String text = Files.readString(file);
      if (file.toString().endsWith(".java")) {
        if (text.matches("(?s).*(storage\\.sql|springframework\\.jdbc).*")) {
          find(
                  "(?s)\"\"\".*?\"\"\"|\"(?:[^\"\\\\\n]|\\\\.)*+\"",
                  text.replaceAll("\"\\s*\\+\\s*\"", ""))
              .forEach(statements::add);
        }
      } else if (file.getFileName().toString().startsWith("V")) {
        find("(?<=CREATE (TABLE|VIEW) )\\w+", text).forEach(tables::add);
      } else {
        statements.addAll(text.replaceAll("--.*", "").lines().toList());
      }
    }
    Pattern bareTable =
        Pattern.compile("(FROM|INTO|JOIN|UPDATE)\\s+(" + String.join("|", tables) + ")\\b");
    Pattern questionMark = Pattern.compile("[\\s(=<>]\\?([\\s\\d,)\"]|$)");

    assertThat(tables).contains("jobs", "login_tokens");
    assertThat(statements).anyMatch(it -> it.startsWith("\"SELECT"));
    assertThat(statements)
        .filteredOn(bareTable.asPredicate().or(questionMark.asPredicate()))
        .isEmpty();
  }

  private static List<Path> mainSources() throws IOException {
    try (Stream<Path> files = Files.walk(Path.of("src"))) {
      return files
          .filter(
              FileSystems.getDefault().getPathMatcher("glob:src/*/src/main/**.{java,sql}")::matches)
          .toList();
    }
  }

  private static Stream<String> find(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().map(MatchResult::group);
  }
}
