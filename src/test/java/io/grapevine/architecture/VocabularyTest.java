package io.grapevine.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Knowledge of a work type can arrive without an import: as a name, a pattern or a comment. */
class VocabularyTest {
  private static final Pattern HUMP = Pattern.compile("(?<=[a-z])(?=[A-Z])|_");

  /** Not page, link, URL or command alone: lists, connections, databases and the loop have them. */
  private static final Pattern OF_A_WORK_TYPE =
      Pattern.compile(
          "(?i)\\b(crawl\\w*|scrap\\w+|(web)?sites?|web"
              + " pages?|sitemaps?|robots|html|models?|inference|ollama|open"
              + " ?ai|chat|echo|shell|process builder)\\b");

  /** A nested class is named by the class around it as well, so its own name may recur. */
  @Test
  void classNameIsUsedOnce() throws IOException {
    try (Stream<Path> files = Files.walk(Path.of("src/main/java"))) {
      Set<String> seen = new HashSet<>();
      List<String> again =
          files
              .map(file -> file.getFileName().toString())
              .filter(name -> name.endsWith(".java") && !name.equals("package-info.java"))
              .filter(name -> !seen.add(name))
              .toList();

      assertThat(again).as("one name means one thing: rename the newer class").isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "job",
        "scheduler",
        "worker",
        "ledger",
        "membership",
        "coordination",
        "network",
        "storage",
        "work/runner"
      })
  void packageNamesNoWorkType(String folder) throws IOException {
    List<String> found = new ArrayList<>();
    try (Stream<Path> files = Files.walk(Path.of("src/main/java/io/grapevine", folder))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        for (String line : Files.readAllLines(file)) {
          if (OF_A_WORK_TYPE.matcher(HUMP.matcher(line).replaceAll(" ")).find()) {
            found.add(file.getFileName() + ": " + line.strip());
          }
        }
      }
    }
    assertThat(found).isEmpty();
  }
}
