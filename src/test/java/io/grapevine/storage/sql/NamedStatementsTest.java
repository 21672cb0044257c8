package io.grapevine.storage.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;

/** Lets each database compile every named statement, including those that no other test runs. */
class NamedStatementsTest {
  private static final Pattern NAME = Pattern.compile("(?m)^-- name: (\\w+)");

  @Test
  void sqlitePreparesEveryStatement(@TempDir Path folder) throws Exception {
    // These two lock rows, which only PostgreSQL needs.
    assertThat(failures("jdbc:sqlite:" + folder.resolve("store.db")))
        .map(failure -> failure.substring(0, failure.indexOf(':')))
        .containsExactly("blobs.sql protect", "blobs.sql require");
  }

  @Test
  @Tag("slow")
  void postgresPreparesEveryStatement() throws Exception {
    assertThat(failures(TestPostgres.freshUrl())).isEmpty();
  }

  private static List<String> failures(String url) throws IOException, SQLException {
    List<String> failures = new ArrayList<>();
    try (Database database = Database.open(DatabaseConfig.of(url));
        Connection connection = DriverManager.getConnection(url)) {
      database.migrate("service");
      Map<String, Sql> statements = statements(database);
      assertThat(statements).hasSizeGreaterThan(200);
      statements.forEach(
          (name, sql) -> {
            try (PreparedStatement prepared = connection.prepareStatement(sql.text())) {
              // PostgreSQL's driver sends a statement only when it needs the server's description.
              prepared.getParameterMetaData();
            } catch (SQLException refused) {
              failures.add(name + ": " + refused.getMessage());
            }
          });
    }
    return failures;
  }

  /** Leaves out fragments, which are checked as parts of the statements that include them. */
  private static Map<String, Sql> statements(Database database) throws IOException {
    Map<String, Sql> found = new TreeMap<>();
    for (Resource file :
        new PathMatchingResourcePatternResolver()
            .getResources("classpath*:io/grapevine/**/*.sql")) {
      String text = file.getContentAsString(UTF_8);
      String path = file.getURL().toString().replaceFirst(".*/io/grapevine/", "/io/grapevine/");
      for (MatchResult match : NAME.matcher(text).results().toList()) {
        String name = match.group(1);
        if (!text.contains("${" + name + "}")) {
          found.put(
              file.getFilename() + " " + name, database.statements(Sql.class, path).get(name));
        }
      }
    }
    return found;
  }
}
