package io.grapevine.storage.backend;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/**
 * Converts a closed SQLite store to an SQL script and back. Each of the store's files becomes a
 * comment with its path and its bytes in hexadecimal, exactly as they are on the disk.
 */
final class StoreDump {
  /** A run of this many zero bytes is abbreviated, so that a large file can have a short line. */
  static final int ZERO_RUN = 128 << 10;

  private static final String ZEROS = "00".repeat(ZERO_RUN);
  private static final String SHORT_ZEROS = "(00*" + ZERO_RUN + ")";
  private static final String FILE = "-- file ";
  private static final HexFormat HEX = HexFormat.of();

  private StoreDump() {}

  /** The URL of the store in a folder. */
  static String url(Path folder) {
    return "jdbc:sqlite:" + folder.resolve("store.db");
  }

  static String of(Path folder) throws IOException, SQLException {
    List<String> lines = new ArrayList<>(List.of("BEGIN TRANSACTION;"));
    try (Connection store = DriverManager.getConnection(url(folder))) {
      for (String definition : query(store, "SELECT sql FROM sqlite_schema WHERE sql NOT NULL")) {
        lines.add(definition.replaceAll("--.*", "").replaceAll("\\s+", " ") + ";");
      }
      for (String table : query(store, "SELECT name FROM sqlite_schema WHERE type = 'table'")) {
        String values =
            query(store, "SELECT name FROM pragma_table_info('" + table + "')").stream()
                .map(column -> "quote(" + column + ")")
                .collect(joining(" || ',' || "));
        for (String row : query(store, "SELECT " + values + " FROM " + table)) {
          lines.add("INSERT INTO %s VALUES(%s);".formatted(table, row));
        }
      }
    }
    lines.add("COMMIT;");
    try (Stream<Path> files = Files.walk(folder.resolve("store-files"))) {
      for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
        String bytes = HEX.formatHex(Files.readAllBytes(file)).replace(ZEROS, SHORT_ZEROS);
        lines.add(FILE + folder.toUri().relativize(file.toUri()) + " " + bytes);
      }
    }
    return String.join("\n", lines) + "\n";
  }

  static void restore(String dump, Path folder) throws IOException, SQLException {
    try (Connection store = DriverManager.getConnection(url(folder));
        Statement statement = store.createStatement()) {
      statement.executeUpdate(dump);
    }
    for (String line : dump.lines().filter(it -> it.startsWith(FILE)).toList()) {
      String[] pathAndBytes = line.substring(FILE.length()).split(" ", 2);
      Path file = folder.resolve(pathAndBytes[0]);
      Files.createDirectories(file.resolveSibling(""));
      Files.write(file, HEX.parseHex(pathAndBytes[1].replace(SHORT_ZEROS, ZEROS)));
    }
  }

  private static List<String> query(Connection store, String sql) throws SQLException {
    List<String> values = new ArrayList<>();
    try (Statement statement = store.createStatement();
        ResultSet rows = statement.executeQuery(sql)) {
      while (rows.next()) {
        values.add(rows.getString(1));
      }
    }
    return values;
  }
}
