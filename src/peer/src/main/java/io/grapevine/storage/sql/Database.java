package io.grapevine.storage.sql;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.grapevine.storage.sql.GroupWriter.ConnectionFactory;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.FlywayException;
import org.flywaydb.core.api.MigrationInfo;
import org.flywaydb.core.api.exception.FlywayValidateException;
import org.postgresql.ds.PGSimpleDataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.core.simple.JdbcClient;

/** An open database with up-to-date tables. One connection writes, and a few read. */
public final class Database implements AutoCloseable {
  /** The URL of a new database in memory, which is lost when it is closed. */
  public static final String MEMORY = "memory";

  /** The schema that has the tables on PostgreSQL, unless another one is set. */
  public static final String SCHEMA = "grapevine";

  /**
   * The location of a module's migrations. Flyway's default, {@code db/migration}, is left to the
   * application that embeds the peer.
   */
  private static final String MIGRATIONS = "classpath:io/grapevine/%s/migration";

  private static final String CORE = MIGRATIONS.formatted("storage");
  private static final String CORE_HISTORY = "grapevine_schema";
  private static final Logger LOG = LoggerFactory.getLogger(Database.class);
  private static final Duration READER_WAIT = Duration.ofSeconds(5);

  private final Dialect dialect;
  private final String name;
  private final Migrations migrations;
  private final DataSource tables;
  private final GroupWriter writer;
  private final HikariDataSource pool;
  private final JdbcClient reads;
  private final Notifications notifications;
  private final InstantSource clock;
  private final LargeContents contents = new LargeContents(this);

  /** The lock on the SQLite file, or the connection that keeps an in-memory database alive. */
  private final AutoCloseable held;

  /** Applies the scripts at a location, and records them in a history table. */
  @FunctionalInterface
  private interface Migrations {
    void apply(String location, String history);
  }

  private Database(
      Dialect dialect,
      String name,
      ConnectionFactory writing,
      DataSource reading,
      Migrations migrations,
      DatabaseConfig config,
      AutoCloseable held) {
    this.dialect = dialect;
    this.name = name;
    this.migrations = migrations;
    this.tables = reading;
    this.writer = new GroupWriter(dialect, name, writing, config);
    this.pool = readers(config, reading, dialect);
    this.reads = JdbcClient.create(pool);
    this.notifications = new Notifications(dialect == Dialect.POSTGRESQL ? reading : null, writer);
    this.clock = dialect == Dialect.POSTGRESQL ? new ServerClock(pool) : InstantSource.system();
    this.held = held;
  }

  /**
   * Opens a database; creates it if it is a file that does not exist.
   *
   * @throws StoreException if that fails; says what to do
   */
  public static Database open(DatabaseConfig config) {
    return open(config, UnaryOperator.identity());
  }

  /**
   * Opens a database.
   *
   * @param wrapper wraps the connections of the writer, for tests
   */
  public static Database open(DatabaseConfig config, UnaryOperator<ConnectionFactory> wrapper) {
    if (config.url().equals(MEMORY)) {
      return openMemory(config);
    }
    if (config.url().startsWith(SqliteFile.URL)) {
      return openFile(config, wrapper);
    }
    if (config.url().startsWith(Postgres.URL)) {
      PGSimpleDataSource source = Postgres.source(config);
      String name = Postgres.name(source);
      String schema = Postgres.schema(config);
      Migrations migrations =
          flyway(Postgres.migrating(config), Dialect.POSTGRESQL, name, List.of(schema));
      migrations.apply(CORE, CORE_HISTORY);
      DataSource tables = new SchemaDataSource(source, schema);
      ConnectionFactory writing = wrapper.apply(tables::getConnection);
      return new Database(Dialect.POSTGRESQL, name, writing, tables, migrations, config, () -> {});
    }
    throw new StoreException(
        "grapevine.storage.url begins with jdbc:sqlite: or jdbc:postgresql:, or is 'memory'");
  }

  private static Database openMemory(DatabaseConfig config) {
    DataSource source = SqliteMemory.source();
    try {
      Connection first = source.getConnection();
      Migrations migrations = (location, _) -> SqliteMemory.createTables(first, location);
      migrations.apply(CORE, CORE_HISTORY);
      return new Database(
          Dialect.SQLITE, "in memory", source::getConnection, source, migrations, config, first);
    } catch (SQLException failed) {
      SqliteFile.requireSupportedPlatform();
      throw new StoreException(
          ("The store in memory cannot be opened: %s Check that programs may run from the directory"
                  + " for temporary files, or set grapevine.storage.url to a file.")
              .formatted(StoreException.reason(failed)),
          failed);
    }
  }

  private static Database openFile(
      DatabaseConfig config, UnaryOperator<ConnectionFactory> wrapper) {
    Path file = SqliteFile.of(config.url());
    FileChannel lock = SqliteFile.lock(file);
    try {
      SqliteFile.prepare(file);
      DataSource source = SqliteFile.writing(file);
      Migrations migrations = flyway(source, Dialect.SQLITE, file.toString(), List.of());
      migrations.apply(CORE, CORE_HISTORY);
      ConnectionFactory writing = wrapper.apply(() -> SqliteFile.connect(source));
      return new Database(
          Dialect.SQLITE,
          file.toString(),
          writing,
          SqliteFile.reading(file),
          migrations,
          config,
          lock);
    } catch (SQLException broken) {
      release(lock);
      throw new StoreException(
          "The store %s cannot be opened: %s".formatted(file, broken.getMessage()), broken);
    } catch (RuntimeException unusable) {
      release(lock);
      throw unusable;
    }
  }

  private static void release(AutoCloseable held) {
    try {
      held.close();
    } catch (Exception failed) {
      LOG.debug("The store could not be released", failed);
    }
  }

  private static Migrations flyway(
      DataSource source, Dialect dialect, String name, List<String> schemas) {
    return (location, history) ->
        run(
            Flyway.configure(Database.class.getClassLoader())
                .dataSource(source)
                .schemas(schemas.toArray(String[]::new))
                .locations(location)
                .placeholders(dialect.placeholders())
                .table(history)
                // The core refuses a schema that has other tables. A module must accept them.
                .baselineOnMigrate(!history.equals(CORE_HISTORY))
                .baselineVersion("0")
                .ignoreMigrationPatterns(new String[0])
                .load(),
            dialect,
            name);
  }

  private static void run(Flyway flyway, Dialect dialect, String name) {
    try {
      flyway.migrate();
    } catch (FlywayValidateException other) {
      throw new StoreException(describeOtherSchema(flyway, dialect, name), other);
    } catch (FlywayException failed) {
      String advice =
          " Check that the server runs, and check grapevine.storage.url, grapevine.storage.user and"
              + " grapevine.storage.password.";
      throw new StoreException(
          "The store %s cannot be opened: %s%s"
              .formatted(
                  name, StoreException.reason(failed), dialect == Dialect.POSTGRESQL ? advice : ""),
          failed);
    }
  }

  /**
   * Explains a schema that fails validation. Releases only add migrations, so a checksum mismatch
   * means that a development build created the store.
   */
  private static String describeOtherSchema(Flyway flyway, Dialect dialect, String name) {
    if (Arrays.stream(flyway.info().applied()).allMatch(MigrationInfo::isChecksumMatching)) {
      return ("The store %s was made by a newer version of Grapevine. Start that version, or give"
              + " this one another store.")
          .formatted(name);
    }
    return ("The store %s was made by a development build of Grapevine, and this version cannot"
            + " convert it. Let that build finish the jobs that you need. Then %s. The peer keeps"
            + " its identity and its keys, and starts without jobs.")
        .formatted(
            name,
            dialect == Dialect.SQLITE
                ? "delete the file, and those beside it that end in -wal and -shm"
                : "set grapevine.storage.url to an empty database");
  }

  private static HikariDataSource readers(
      DatabaseConfig config, DataSource source, Dialect dialect) {
    HikariConfig readers = new HikariConfig();
    readers.setPoolName("grapevine-store-readers");
    readers.setDataSource(source);
    readers.setMaximumPoolSize(config.readers());
    readers.setMinimumIdle(1);
    readers.setConnectionTimeout(READER_WAIT.toMillis());
    readers.setReadOnly(dialect == Dialect.POSTGRESQL);
    if (dialect == Dialect.SQLITE) {
      readers.setConnectionInitSql("PRAGMA query_only = ON");
    }
    return new HikariDataSource(readers);
  }

  /**
   * Brings the tables of a module up to date, with the scripts in {@code
   * io/grapevine/<module>/migration}. Call it once for each module, before the database is in use:
   * the scripts bypass the writer, and SQLite allows only one writing connection at a time.
   *
   * @throws StoreException if that fails; says what to do
   */
  public void migrate(String module) {
    migrations.apply(MIGRATIONS.formatted(module), "grapevine_" + module + "_schema");
  }

  public Dialect dialect() {
    return dialect;
  }

  /** The store's name in messages for operators: its file, or its server and database. */
  public String name() {
    return name;
  }

  /** Whether the data survives this process. */
  public boolean isDurable() {
    return !(held instanceof Connection);
  }

  /** The one clock of all peers on this database, which is that of its server if it has one. */
  public InstantSource clock() {
    return clock;
  }

  /** All changes go through the writer. */
  public GroupWriter writer() {
    return writer;
  }

  /**
   * Carries out a write in a transaction of the caller, on a connection to this PostgreSQL
   * database. The caller commits it.
   */
  public void writeWith(Connection transaction, Write write) throws SQLException {
    if (!(tables instanceof SchemaDataSource schema)) {
      throw new IllegalStateException("only the store's own thread writes to SQLite");
    }
    WriteBatch batch = new WriteBatch(schema.qualifying(transaction));
    try {
      write.addTo(batch);
      batch.send();
    } finally {
      batch.close();
    }
  }

  /**
   * The client for queries. It reads committed data, except that an in-memory database allows dirty
   * reads.
   */
  public JdbcClient reads() {
    return reads;
  }

  /** Hints to and from the other processes that use this database. */
  public Notifications notifications() {
    return notifications;
  }

  /** Payloads and results that are too large for a row. */
  public LargeContents contents() {
    return contents;
  }

  /** Completes the writes that wait, up to a time limit, and closes the connections. */
  @Override
  public void close() {
    if (clock instanceof ServerClock server) {
      server.close();
    }
    notifications.close();
    writer.close();
    pool.close();
    contents.close();
    release(held);
  }
}
