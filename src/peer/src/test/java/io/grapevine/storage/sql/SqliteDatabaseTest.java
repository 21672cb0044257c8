package io.grapevine.storage.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.files.DiskSpace;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SqliteDatabaseTest extends DatabaseContract {
  @TempDir static Path directory;

  @Override
  String url() {
    try {
      return "jdbc:sqlite:" + Files.createTempDirectory(directory, "db").resolve("a/b/store.db");
    } catch (IOException full) {
      throw new UncheckedIOException(full);
    }
  }

  @Test
  void fileBelongsToOneProcess() {
    String url = url();
    Database first = Database.open(DatabaseConfig.of(url));
    assertThatThrownBy(() -> Database.open(DatabaseConfig.of(url)))
        .isInstanceOf(StoreException.class)
        .hasMessageContaining("is in use by another peer");
    first.close();
    Database.open(DatabaseConfig.of(url)).close();
  }

  @Test
  void damagedFileIsRefusedWithAdvice() throws IOException {
    Path file = directory.resolve("damaged.db");
    DatabaseConfig config = DatabaseConfig.of("jdbc:sqlite:" + file);
    Database.open(config).close();
    Files.write(file, Arrays.copyOf(Files.readAllBytes(file), 8192));

    assertThatThrownBy(() -> Database.open(config))
        .hasMessageContaining("Restore a backup into an empty folder");
  }

  @Test
  void fileIsReadableByItsOwnerOnly() throws IOException {
    Path file = directory.resolve("private.db");
    Database.open(DatabaseConfig.of("jdbc:sqlite:" + file)).close();

    assertThat(Files.getPosixFilePermissions(file))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  @Test
  void fileIsDurableAndCanShrink() {
    try (Database database = Database.open(DatabaseConfig.of(url()))) {
      assertThat(pragma(database, "journal_mode")).isEqualTo("wal");
      assertThat(pragma(database, "synchronous")).as("2 is FULL").isEqualTo("2");
      assertThat(pragma(database, "auto_vacuum")).as("2 is INCREMENTAL").isEqualTo("2");
    }
  }

  @Test
  @Tag("slow")
  void freePagesCountAsFreeDiskSpaceButTheWalDoesNot() {
    Path file = directory.resolve("room.db");
    String fill = "INSERT INTO store_facts VALUES ('a', zeroblob(10000000))";
    try (Database database = Database.open(DatabaseConfig.of("jdbc:sqlite:" + file))) {
      // Other processes use this disk too, so a single reading may be off.
      Callable<Long> used =
          () -> DiskSpace.of(file).free() + Files.size(file) - database.diskSpace().free();

      database.writer().submit(rows -> rows.execute(TestSql.of(rows, fill))).join();
      await().until(used, bytes -> Math.abs(bytes - 10_000_000) < 1_000_000);

      database
          .writer()
          .submit(rows -> rows.execute(TestSql.of(rows, "DELETE FROM store_facts")))
          .join();
      await().until(used, bytes -> Math.abs(bytes) < 1_000_000);
      assertThat(new File(file + "-wal")).size().isGreaterThan(10_000_000);
    }
  }

  @Test
  void logThatIsLargeForItsDiskIsTruncatedAfterACommit() throws IOException {
    Path file = directory.resolve("log.db");
    File log = new File(file + "-wal");
    String insert = "INSERT INTO store_facts VALUES (?, 'kept')";
    try (Database database = Database.open(DatabaseConfig.of("jdbc:sqlite:" + file))) {
      database.writer().submit(rows -> rows.execute(TestSql.of(rows, insert, "a"))).join();
      // The file becomes sparse, so it takes no more room than before.
      try (var sparse = new RandomAccessFile(log, "rw")) {
        sparse.setLength(log.getUsableSpace() / 8);
      }

      database.writer().submit(rows -> rows.execute(TestSql.of(rows, insert, "b"))).join();
      database.writer().submit(rows -> rows.execute(TestSql.of(rows, insert, "c"))).join();

      assertThat(log).size().isLessThan(1_000_000);
      assertThat(database.writer().call(rows -> rows.connection().getAutoCommit()).join())
          .isFalse();
      assertThat(
              TestSql.reads(database)
                  .sql("SELECT * FROM store_facts")
                  .query((row, _) -> row.getString(1))
                  .list())
          .contains("a", "b", "c");
    }
  }

  @Test
  void fileThatIsNoDatabaseIsRefused() throws IOException {
    Path file = Files.createTempFile(directory, "no", ".db");
    Files.writeString(file, "something else entirely, and long enough to be looked at ".repeat(99));
    assertThatThrownBy(() -> Database.open(DatabaseConfig.of("jdbc:sqlite:" + file)))
        .isInstanceOf(StoreException.class)
        .hasMessageContaining(file.toString());
    assertThatThrownBy(() -> Database.open(DatabaseConfig.of("jdbc:mysql://x/y")))
        .hasMessageContaining("grapevine.storage.url");
    assertThatThrownBy(() -> Database.open(DatabaseConfig.of("jdbc:sqlite::memory:")))
        .hasMessageContaining("grapevine.storage.url");
  }

  @Test
  void tablesOfANewerVersionAreRefused() {
    String url = url();
    try (Database database = Database.open(DatabaseConfig.of(url))) {
      database
          .writer()
          .submit(
              rows ->
                  rows.add(
                      TestSql.of(
                          rows,
                          "INSERT INTO grapevine_migrations VALUES ('storage', 999, 999, '',"
                              + " '9.0')")))
          .join();
    }
    assertThatThrownBy(() -> Database.open(DatabaseConfig.of(url)))
        .isInstanceOf(StoreException.class)
        .hasMessageContaining("newer");
  }

  @Test
  void passwordIsNotInTheText() {
    assertThat(DatabaseConfig.of("jdbc:postgresql://h/d", "u", "secret").toString())
        .doesNotContain("secret");
  }

  private static String pragma(Database database, String name) {
    return String.valueOf(
        TestSql.reads(database)
            .sql("PRAGMA " + name)
            .query()
            .singleRow()
            .values()
            .iterator()
            .next());
  }
}
