package io.grapevine.storage.sql;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Objects;
import java.util.UUID;
import javax.sql.DataSource;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteDataSource;

/** An in-memory SQLite database with a shared cache. It is lost when its last connection closes. */
final class SqliteMemory {
  private SqliteMemory() {}

  /** Connections to a new database. */
  static DataSource source() {
    SQLiteConfig config = new SQLiteConfig();
    // In a shared cache, a reader would otherwise fail while its table is being written.
    config.setReadUncommitted(true);
    config.setTempStore(SQLiteConfig.TempStore.MEMORY);
    SQLiteDataSource source = new SQLiteDataSource(config);
    source.setUrl(SqliteFile.URL + "file:" + UUID.randomUUID() + "?mode=memory&cache=shared");
    return source;
  }

  /**
   * Runs the migration scripts directly. A new database needs no schema history, and Flyway would
   * dominate its startup time.
   */
  static void createTables(Connection connection, String location) {
    try (Statement statement = connection.createStatement()) {
      Resource[] scripts =
          new PathMatchingResourcePatternResolver(SqliteMemory.class.getClassLoader())
              .getResources(location + "/V*.sql");
      Arrays.sort(scripts, Comparator.comparingInt(SqliteMemory::version));
      for (Resource script : scripts) {
        String sql = script.getContentAsString(StandardCharsets.UTF_8);
        for (var placeholder : Dialect.SQLITE.placeholders().entrySet()) {
          sql = sql.replace("${" + placeholder.getKey() + "}", placeholder.getValue());
        }
        statement.executeUpdate(sql);
      }
    } catch (IOException | SQLException failed) {
      throw new StoreException(
          "The store in memory cannot be set up: " + StoreException.reason(failed), failed);
    }
  }

  private static int version(Resource script) {
    String name = Objects.requireNonNull(script.getFilename());
    return Integer.parseInt(name.substring(1, name.indexOf('_')));
  }
}
