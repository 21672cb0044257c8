package io.grapevine.storage.sql;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TablesPageTest {
  @Test
  void pageHasOneLineForEachTableOfTheStore() throws IOException {
    try (Database database = Database.open(DatabaseConfig.of(Database.MEMORY))) {
      database.migrate("service");
      Sql query =
          database.sql(
              "SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite_%'");
      List<String> tables = database.query(query, (row, _) -> row.getString(1)).list();

      assertThat(onPage("(?m)^\\| `(\\w+)`")).containsExactlyInAnyOrderElementsOf(tables);
      assertThat(tables).containsAll(onPage("(?m)^ +(\\w+) [|}]"));
    }
  }

  @Test
  void pageNamesOnlyClassesThatExist() throws IOException {
    try (Stream<Path> files = Files.walk(Path.of("src"))) {
      Set<String> names = files.map(it -> it.getFileName().toString()).collect(Collectors.toSet());

      assertThat(onPage("`([A-Z]\\w+)`")).isNotEmpty().allMatch(it -> names.contains(it + ".java"));
    }
  }

  private static List<String> onPage(String pattern) throws IOException {
    String page = Files.readString(Path.of("docs/develop/tables.md"));
    return Pattern.compile(pattern).matcher(page).results().map(it -> it.group(1)).toList();
  }
}
