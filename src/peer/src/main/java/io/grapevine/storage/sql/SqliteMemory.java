package io.grapevine.storage.sql;

import java.util.UUID;
import javax.sql.DataSource;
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
}
