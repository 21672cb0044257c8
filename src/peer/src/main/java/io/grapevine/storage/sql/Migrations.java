package io.grapevine.storage.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.grapevine.job.Version;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;
import org.springframework.jdbc.core.RowMapper;

/**
 * Migrates one module's tables, using the scripts {@code
 * io/grapevine/<module>/migration/V<n>__<name>.sql}.
 *
 * <p>All scripts run in the caller's transaction and use no session state. Peers can therefore
 * start concurrently, and behind a connection pooler. Flyway is not used because it needs session
 * state, and because its presence on the class path would affect Spring Boot's Flyway
 * auto-configuration in the application.
 *
 * <p>A peer accepts a store that has unknown migrations, which allows a release to be rolled back.
 * A script that breaks older peers must say so. For example, with the line {@code -- oldest: 3}, a
 * peer that knows only two scripts refuses to start.
 */
final class Migrations {
  /** The module that contains the queue's tables. */
  static final String CORE = "storage";

  private static final String HISTORY = "grapevine_migrations";
  private static final String CREATE_HISTORY =
      "CREATE TABLE "
          + HISTORY
          + " (module TEXT NOT NULL, version INTEGER NOT NULL, oldest INTEGER NOT NULL, checksum"
          + " TEXT NOT NULL, applied_by TEXT NOT NULL, PRIMARY KEY (module, version))";
  private static final Pattern OLDEST = Pattern.compile("(?m)^-- oldest: (\\d+)$");

  /** SQLite skips the rest of a script after this line. */
  private static final String ONLY_POSTGRESQL = "(?m)^-- only: postgresql$";

  private final SqlParser parser;
  private final Dialect dialect;
  private final String store;
  private final String schema;

  private record Applied(int version, int oldest, String checksum, String release) {}

  /**
   * @param store the name of the store in messages for the operator
   */
  Migrations(SqlParser parser, String store) {
    this.parser = parser;
    this.dialect = parser.dialect();
    this.store = store;
    this.schema = parser.schema();
  }

  /**
   * Applies the pending scripts. If none are pending, no DDL privileges are required.
   *
   * @throws StoreException if this version cannot use the store
   */
  void apply(Connection transaction, String module, ClassLoader loader) throws SQLException {
    apply(transaction, module, scripts(module, loader));
  }

  /** Applies those of the given scripts that are pending, and removes the others from the map. */
  void apply(Connection transaction, String module, NavigableMap<Integer, String> scripts)
      throws SQLException {
    WriteBatch sql = new WriteBatch(transaction, parser);
    try (Statement ddl = transaction.createStatement()) {
      createHistory(sql, ddl);
      List<Applied> history =
          sql.query(
              parser
                  .parse(
                      "SELECT version, oldest, checksum, applied_by FROM ${schema}."
                          + HISTORY
                          + " WHERE module = :module")
                  .with("module", module),
              (row, _) ->
                  new Applied(
                      row.getInt("version"),
                      row.getInt("oldest"),
                      row.getString("checksum"),
                      row.getString("applied_by")));
      history.forEach(applied -> check(applied, scripts));
      history.forEach(applied -> scripts.remove(applied.version()));
      for (Map.Entry<Integer, String> script : scripts.entrySet()) {
        ddl.executeUpdate(recorded(module, script.getKey(), script.getValue()));
      }
    } finally {
      sql.close();
    }
  }

  /** Returns the script, followed by the statement that records it as applied. */
  private String recorded(String module, int version, String script) {
    Matcher oldest = OLDEST.matcher(script);
    return "%s\nINSERT INTO %s VALUES ('%s', %s, %s, '%s', '%s');"
        .formatted(
            parser.resolve(
                dialect == Dialect.POSTGRESQL ? script : script.split(ONLY_POSTGRESQL, 2)[0]),
            HISTORY,
            module,
            version,
            oldest.find() ? oldest.group(1) : "1",
            checksum(script),
            Version.CURRENT);
  }

  /** Returns the SQL that {@link #apply} would run on an empty PostgreSQL schema. */
  String script(List<String> modules, ClassLoader loader) {
    StringJoiner all = new StringJoiner("\n\n", "BEGIN;\n", "\nCOMMIT;");
    all.add(
            "CREATE SCHEMA IF NOT EXISTS \"%s\";\nSET LOCAL search_path = \"%<s\";"
                .formatted(schema))
        .add(CREATE_HISTORY + ";");
    for (String module : modules) {
      scripts(module, loader).forEach((version, text) -> all.add(recorded(module, version, text)));
    }
    return all.toString();
  }

  private void createHistory(WriteBatch sql, Statement ddl) throws SQLException {
    RowMapper<String> name = (row, _) -> row.getString(1);
    List<String> tables;
    if (dialect == Dialect.POSTGRESQL) {
      // At a stricter isolation level, this peer would not see the migrations applied by the
      // previous lock holder.
      ddl.execute("SET TRANSACTION ISOLATION LEVEL READ COMMITTED");
      // Without this timeout, a peer that freezes while holding the lock would keep all others from
      // starting.
      ddl.execute("SET LOCAL idle_in_transaction_session_timeout = '15s'");
      ddl.execute(
          "SELECT pg_advisory_xact_lock(%s, %s)".formatted(HISTORY.hashCode(), schema.hashCode()));
      // DDL that waits for a table lock blocks all running peers' queries on that table, so limit
      // the wait.
      ddl.execute("SET LOCAL lock_timeout = '2s'; SET LOCAL search_path = \"" + schema + "\"");
      if (!sql.exists(
          parser
              .parse("SELECT 1 FROM pg_namespace WHERE nspname = :schema")
              .with("schema", schema))) {
        ddl.execute("CREATE SCHEMA \"" + schema + "\"");
      }
      tables =
          sql.query(
              parser
                  .parse("SELECT tablename FROM pg_tables WHERE schemaname = :schema ORDER BY 1")
                  .with("schema", schema),
              name);
    } else {
      tables =
          sql.query(
              parser.parse("SELECT name FROM sqlite_master WHERE type = 'table' ORDER BY 1"), name);
    }
    if (tables.isEmpty()) {
      ddl.executeUpdate(CREATE_HISTORY);
    } else if (!tables.contains(HISTORY)) {
      throw new StoreException(
          "The store %s contains tables from another program or a development build, such as %s. %s"
              .formatted(store, tables.getFirst(), useAnother()));
    }
  }

  private void check(Applied applied, NavigableMap<Integer, String> scripts) {
    if (applied.oldest() > scripts.lastKey()) {
      throw new StoreException(
          "The store %s was migrated by a newer version (%s), and this version (%s) is too old to use the store. Run the newer version, or restore a backup from before the upgrade."
              .formatted(store, applied.release(), Version.CURRENT));
    }
    String own = scripts.get(applied.version());
    if (own != null && !checksum(own).equals(applied.checksum())) {
      throw new StoreException(
          "The store %s was created by a development build, and this version cannot migrate it. Use that build to finish any jobs that you still need. %s"
              .formatted(store, useAnother()));
    }
  }

  private String useAnother() {
    return dialect == Dialect.SQLITE
        ? "Move the file away, together with its -wal and -shm files, or set grapevine.storage.url."
        : "Set grapevine.storage.schema to a new or empty schema, instead of " + schema + ".";
  }

  /** Computes a script's checksum, ignoring comments and whitespace. */
  private static String checksum(String script) {
    return Digest.of(script.replaceAll("--.*|\\s", "").getBytes(UTF_8)).hex();
  }

  /** Reads a module's scripts, by version. */
  static NavigableMap<Integer, String> scripts(String module, ClassLoader loader) {
    NavigableMap<Integer, String> scripts = new TreeMap<>();
    try {
      for (Resource script :
          new PathMatchingResourcePatternResolver(loader)
              .getResources("classpath*:io/grapevine/%s/migration/V*.sql".formatted(module))) {
        String name = requireNonNull(script.getFilename());
        scripts.put(
            Integer.parseInt(name.substring(1, name.indexOf('_'))),
            script.getContentAsString(UTF_8));
      }
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
    return scripts;
  }
}
