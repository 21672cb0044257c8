package io.grapevine.storage.sql;

import static java.util.concurrent.CompletableFuture.supplyAsync;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TemporaryDatabaseTest {
  private static final DatabaseConfig CONFIG = DatabaseConfig.of(Database.MEMORY);

  /** A job has rows in several tables, and looks damaged to a reader that sees only the first. */
  @Test
  void readerNeitherSeesNorAwaitsAnOpenTransaction() {
    try (Database database = Database.open(CONFIG)) {
      GroupWriter.Call<List<String>> insertAndRead =
          batch -> {
            batch.execute(TestSql.of(batch, "INSERT INTO store_facts VALUES ('new', '')"));
            return supplyAsync(() -> facts(database), Thread::startVirtualThread).join();
          };

      assertThat(database.writer().call(insertAndRead).join()).doesNotContain("new");
      assertThat(facts(database)).contains("new");
    }
  }

  @Test
  void closeDeletesAllFiles() {
    Path file;
    try (Database database = Database.open(CONFIG)) {
      file = Path.of(database.name());
      assertThat(file).exists();
    }

    assertThat(file.getParent()).doesNotExist();
  }

  @Test
  void newConnectionCreatesNoEmptyDatabaseInPlaceOfADeletedFile(@TempDir Path folder) {
    Path file = folder.resolve("deleted.db");

    assertThatThrownBy(SqliteFile.reading(file)::getConnection).isInstanceOf(SQLException.class);
    assertThatThrownBy(SqliteFile.writing(file, false)::getConnection)
        .isInstanceOf(SQLException.class);
    assertThat(file).doesNotExist();
  }

  private static List<String> facts(Database database) {
    return database
        .query(database.sql("SELECT name FROM store_facts"), (row, _) -> row.getString("name"))
        .list();
  }
}
