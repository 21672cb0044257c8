package io.grapevine.storage.sql;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.grapevine.files.DiskGauge;
import io.grapevine.files.DiskRoom;
import io.grapevine.files.FileFolder;
import io.grapevine.files.TemporaryFolders;
import io.grapevine.storage.sql.GroupWriter.ConnectionFactory;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.postgresql.ds.PGSimpleDataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.core.RowCallbackHandler;
import org.springframework.jdbc.core.RowMapper;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.util.FileSystemUtils;

/** An open database with up-to-date tables. One connection writes, and a few read. */
public final class Database implements AutoCloseable {
  /**
   * The URL of a new temporary database, which is lost when it is closed. It is an SQLite file
   * whose commits are not synced. SQLite's own in-memory databases have no write-ahead log, so
   * their readers would either wait for the writer or see half of a transaction.
   */
  public static final String MEMORY = "memory";

  /** The schema that has the tables on PostgreSQL, unless another one is set. */
  public static final String SCHEMA = "grapevine";

  private static final Logger LOG = LoggerFactory.getLogger(Database.class);
  private static final Duration READER_WAIT = Duration.ofSeconds(5);

  /** With one connection for all reads, a read has to outwait the slowest other one. */
  private static final Duration LONE_READER_WAIT = Duration.ofSeconds(15);

  private static final Duration SCAN_LIMIT = Duration.ofMinutes(2);

  private final SqlParser parser;
  private final Dialect dialect;
  private final String name;
  private final boolean isDurable;
  private final DataSource tables;
  private final GroupWriter writer;
  private final HikariDataSource pool;
  private final JdbcClient reads;
  private final Notifications notifications;
  private final InstantSource clock;
  private final FileFolder folder;
  private BlobStore blobs;
  private @Nullable Bucket bucket;
  private final DiskGauge gauge = new DiskGauge(this::measure);

  /** Unlocks the SQLite file, or deletes a temporary one. */
  private final AutoCloseable resource;

  /** Unlocks the folder, or deletes a temporary one. */
  private AutoCloseable folderLease = () -> {};

  private Database(
      SqlParser parser,
      String name,
      ConnectionFactory writing,
      DataSource reading,
      DatabaseConfig config,
      boolean isPooled,
      AutoCloseable resource) {
    this.parser = parser;
    this.dialect = parser.dialect();
    this.name = name;
    this.isDurable = config.isDurable();
    this.tables = reading;
    this.resource = resource;
    this.writer =
        new GroupWriter(
            parser,
            name,
            writing,
            config,
            dialect == Dialect.SQLITE
                ? connection -> SqliteFile.truncateWalIfLarge(name, connection)
                : _ -> {});
    this.pool = readers(config, reading, dialect);
    this.reads = JdbcClient.create(new ReadConnections(pool));
    this.notifications =
        new Notifications(
            dialect == Dialect.SQLITE ? null : config.readers() == 1 ? pool : reading,
            writer,
            !isPooled,
            config.readers() == 1);
    this.clock = dialect == Dialect.POSTGRESQL ? new ServerClock(pool) : InstantSource.system();
    this.folder =
        new FileFolder(
            isDurableFile()
                ? Path.of(name.replaceFirst("(\\.db)?$", "-files"))
                : claimFolder(config.folder()),
            isDurableFile());
    this.blobs = dialect == Dialect.SQLITE ? new FolderBlobs(this) : new SqlBlobs(this, null);
  }

  /**
   * Locks the wanted folder. If it is read-only or another process has it, a temporary one serves.
   */
  private Path claimFolder(@Nullable Path wanted) {
    try {
      if (wanted != null) {
        folderLease = SqliteFile.lock(wanted);
        return wanted;
      }
    } catch (StoreException unusable) {
      LOG.debug("The files of this peer go into a temporary folder", unusable);
    }
    Path temporary = TemporaryFolders.newPath();
    folderLease = () -> FileSystemUtils.deleteRecursively(temporary);
    return temporary;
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
   * @param wrapper a function that wraps the connections of the writer, for tests
   */
  public static Database open(DatabaseConfig config, UnaryOperator<ConnectionFactory> wrapper) {
    if ((config.url().equals(MEMORY) || config.url().startsWith(SqliteFile.URL)) && !hasSqlite()) {
      throw new StoreException(
          "The store needs SQLite, whose driver is missing. Add the dependency"
              + " org.xerial:sqlite-jdbc, or use PostgreSQL.");
    }
    if (config.url().equals(MEMORY)) {
      return openTemporary(config, wrapper);
    }
    if (config.url().startsWith(SqliteFile.URL)) {
      Path file = SqliteFile.of(config.url());
      return openFile(file, config, wrapper, SqliteFile.lock(file));
    }
    if (config.url().startsWith(Postgres.URL)) {
      PGSimpleDataSource source = Postgres.source(config);
      String name = Postgres.name(source);
      String schema = Postgres.schema(config);
      boolean isPooled = Postgres.examine(source, name, schema);
      if (isPooled) {
        LOG.info(
            "The store {} is behind a pooler, so this peer polls it, and prepares no statements"
                + " there",
            name);
        source.setPrepareThreshold(0);
      }
      SqlParser parser = new SqlParser(Dialect.POSTGRESQL, schema);
      DataSource tables = Postgres.keepingLoginTimeout(source);
      Postgres.migrate(tables, parser, name, Migrations.CORE, Database.class.getClassLoader());
      ConnectionFactory writing = wrapper.apply(tables::getConnection);
      return new Database(parser, name, writing, tables, config, isPooled, () -> {});
    }
    throw new StoreException(
        "grapevine.storage.url begins with jdbc:sqlite: or jdbc:postgresql:, or is 'memory'");
  }

  /**
   * Opens a PostgreSQL database through the pool of an application. The store keeps two of its
   * connections, one to write and one to read and listen, so it never waits for the application.
   *
   * @throws StoreException if that fails; says what to do
   */
  public static Database open(DataSource pool, DatabaseConfig config) {
    String name = config.url().replaceFirst(".*//", "");
    DatabaseConfig own =
        new DatabaseConfig(
            config.url(),
            null,
            null,
            Objects.requireNonNullElse(config.schema(), SCHEMA),
            1,
            config.patience(),
            config.maxQueue(),
            config.maxQueueBytes(),
            config.folder());
    SqlParser parser = new SqlParser(Dialect.POSTGRESQL, Postgres.schema(own));
    DataSource tables = Postgres.keepingLoginTimeout(Postgres.borrowing(pool));
    boolean isPooled = Postgres.examine(tables, name, parser.schema());
    Postgres.migrate(tables, parser, name, Migrations.CORE, Database.class.getClassLoader());
    return new Database(parser, name, tables::getConnection, tables, own, isPooled, () -> {});
  }

  /**
   * The SQL that prepares an empty PostgreSQL schema, so that a peer needs no right to create
   * tables.
   */
  public static String schemaScript(String schema, List<String> modules) {
    String checked = Postgres.schema(DatabaseConfig.of(Postgres.URL).inSchema(schema));
    return new Migrations(new SqlParser(Dialect.POSTGRESQL, checked), "")
        .script(modules, Database.class.getClassLoader());
  }

  /** Whether the driver is there, which an application on PostgreSQL may exclude. */
  public static boolean hasSqlite() {
    return Database.class.getResource("/org/sqlite/JDBC.class") != null;
  }

  private static Database openTemporary(
      DatabaseConfig config, UnaryOperator<ConnectionFactory> wrapper) {
    try {
      Path folder = TemporaryFolders.create();
      return openFile(
          folder.resolve("store.db"),
          config,
          wrapper,
          () -> FileSystemUtils.deleteRecursively(folder));
    } catch (IOException failed) {
      throw new StoreException(
          ("The temporary store cannot be created: %s Make the directory for temporary files"
                  + " writable, or name another one with -Djava.io.tmpdir.")
              .formatted(StoreException.reason(failed)),
          failed);
    }
  }

  private static Database openFile(
      Path file,
      DatabaseConfig config,
      UnaryOperator<ConnectionFactory> wrapper,
      AutoCloseable resource) {
    try {
      SqliteFile.prepare(file);
      DataSource source = SqliteFile.writing(file, config.isDurable());
      SqlParser parser = new SqlParser(Dialect.SQLITE, "main");
      createCore(source, parser, file.toString());
      ConnectionFactory writing = wrapper.apply(() -> SqliteFile.connect(source));
      return new Database(
          parser, file.toString(), writing, SqliteFile.reading(file), config, false, resource);
    } catch (SQLException broken) {
      release(resource);
      throw new StoreException(
          "The store %s cannot be opened: %s".formatted(file, broken.getMessage()), broken);
    } catch (RuntimeException unusable) {
      release(resource);
      throw unusable;
    }
  }

  private static void release(AutoCloseable resource) {
    try {
      resource.close();
    } catch (Exception failed) {
      LOG.debug("The store could not be released", failed);
    }
  }

  private static void createCore(DataSource sqlite, SqlParser parser, String name)
      throws SQLException {
    try (Connection connection = sqlite.getConnection()) {
      connection.setAutoCommit(false);
      new Migrations(parser, name)
          .apply(connection, Migrations.CORE, Database.class.getClassLoader());
      connection.commit();
    }
  }

  private static HikariDataSource readers(
      DatabaseConfig config, DataSource source, Dialect dialect) {
    HikariConfig readers = new HikariConfig();
    readers.setPoolName("grapevine-store-readers");
    readers.setDataSource(source);
    readers.setMaximumPoolSize(config.readers());
    readers.setMinimumIdle(1);
    readers.setConnectionTimeout(
        (config.readers() == 1 ? LONE_READER_WAIT : READER_WAIT).toMillis());
    // A connection that is given up may be hard to get back from an application's pool.
    readers.setMaxLifetime(0);
    if (dialect == Dialect.SQLITE) {
      readers.setConnectionInitSql("PRAGMA query_only = ON");
    }
    return new HikariDataSource(readers);
  }

  /**
   * Brings the tables of a module up to date, with the scripts in {@code
   * io/grapevine/<module>/migration} that the thread's class loader finds.
   *
   * @throws StoreException if that fails; says what to do
   */
  public void migrate(String module) {
    ClassLoader loader = Thread.currentThread().getContextClassLoader();
    if (dialect == Dialect.POSTGRESQL) {
      Postgres.migrate(tables, parser, name, module, loader);
      return;
    }
    try {
      writer
          .submit(batch -> new Migrations(parser, name).apply(batch.connection(), module, loader))
          .join();
    } catch (CompletionException failed) {
      throw failed.getCause() instanceof StoreException own ? own : failed;
    }
  }

  /**
   * Keeps new files in an S3-compatible bucket. To be called once, before {@link #blobs}.
   *
   * @param url the URL of the bucket, or null to check only that the store has no files in a bucket
   * @param store the id of this store, which is the prefix of its objects
   * @param hasWorked whether the store has used this URL before; then an outage is no failure
   * @throws StoreException if the bucket is wrong; says what to do
   */
  public void useBucket(@Nullable String url, String store, boolean hasWorked) {
    if (url == null) {
      if (SqlBlobs.needsBucket(this)) {
        throw new StoreException(
            "The store %s has files in a bucket. Set grapevine.storage.bucket.".formatted(name));
      }
    } else if (!isDurable()) {
      throw new StoreException(
          "A temporary store would leave its files behind. Remove grapevine.storage.bucket.");
    } else if (Database.class.getResource("/software/amazon/awssdk/services/s3/S3Client.class")
        == null) {
      throw new StoreException(
          "grapevine.storage.bucket needs the library software.amazon.awssdk:s3. Add it to the"
              + " dependencies.");
    } else {
      bucket = new Bucket(url, store, () -> SqlBlobs.needsBucket(this));
      bucket.start(hasWorked);
      blobs = new SqlBlobs(this, bucket);
    }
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
    return isDurable;
  }

  private boolean isDurableFile() {
    return dialect == Dialect.SQLITE && isDurable();
  }

  /** The room on the disk of a durable SQLite file. It may wait for a moment. */
  public DiskRoom room() {
    return isDurableFile() ? gauge.current() : DiskRoom.UNKNOWN;
  }

  /** Like {@link #room}, but never waits, and so may be out of date after an idle time. */
  public DiskRoom latestRoom() {
    return isDurableFile() ? gauge.latest() : DiskRoom.UNKNOWN;
  }

  /** SQLite reuses its free pages, so they count as free. Its write-ahead log does not. */
  private DiskRoom measure() {
    long used =
        reads
            .sql(
                "SELECT (page_count - freelist_count) * page_size FROM pragma_page_count,"
                    + " pragma_freelist_count, pragma_page_size")
            .query((row, _) -> row.getLong(1))
            .single();
    DiskRoom disk = DiskRoom.of(Path.of(name));
    return new DiskRoom(disk.free() + new File(name).length() - used, disk.total());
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
    if (dialect == Dialect.SQLITE) {
      throw new IllegalStateException("only the store's own thread writes to SQLite");
    }
    WriteBatch batch = new WriteBatch(transaction, parser);
    try {
      write.addTo(batch);
      batch.sendAlone();
    } finally {
      batch.close();
    }
  }

  /** Parses a short statement in the notation of {@link SqlParser}, or finds it parsed already. */
  public Sql sql(String source) {
    return parser.parse(source);
  }

  /** Reads a file of statements that lies beside a class. */
  public Statements statements(Class<?> owner, String file) {
    return new Statements(owner, file, parser);
  }

  /** Returns a query of committed data, which runs when the caller asks for its rows. */
  public <T> JdbcClient.MappedQuerySpec<T> query(Sql sql, RowMapper<T> mapper) {
    return reads.sql(sql.text()).params(sql.values()).query(mapper);
  }

  /** Runs a query of committed data, and passes each row to a reader. */
  public void forEachRow(Sql sql, RowCallbackHandler reader) {
    reads.sql(sql.text()).params(sql.values()).query(reader);
  }

  /** Hints to and from the other processes that use this database. */
  public Notifications notifications() {
    return notifications;
  }

  /**
   * Runs a query with subqueries for each row of a table, and without PostgreSQL's JIT. The planner
   * overestimates such a query, and would compile it for most of a second at each run.
   */
  public <T> List<T> scan(Sql sql, RowMapper<T> mapper) {
    if (dialect == Dialect.SQLITE) {
      return query(sql, mapper).list();
    }
    try (Connection connection = pool.getConnection()) {
      // The pool rolls this transaction back, and undoes the settings.
      connection.setAutoCommit(false);
      connection.setNetworkTimeout(Runnable::run, (int) SCAN_LIMIT.toMillis());
      JdbcClient transaction = JdbcClient.create(new SingleConnectionDataSource(connection, true));
      transaction.sql("SET LOCAL jit = off").update();
      return transaction.sql(sql.text()).params(sql.values()).query(mapper).list();
    } catch (SQLException failed) {
      throw new UncategorizedSQLException("scan", null, failed);
    }
  }

  /** The folder of the peer that uses this database. */
  public FileFolder folder() {
    return folder;
  }

  /** The bytes of the stored files. */
  public BlobStore blobs() {
    return blobs;
  }

  /** Completes the writes that wait, up to a time limit, and closes the connections. */
  @Override
  public void close() {
    if (clock instanceof ServerClock server) {
      server.close();
    }
    if (bucket != null) {
      bucket.close();
    }
    notifications.close();
    writer.close();
    pool.close();
    folder.close();
    release(folderLease);
    release(resource);
  }
}
