package io.grapevine.storage.sql;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.grapevine.files.DiskGauge;
import io.grapevine.files.DiskSpace;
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
import java.util.Optional;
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
import org.sqlite.SQLiteErrorCode;

/** An open, fully migrated database, with one connection for writes and a small pool for reads. */
public final class Database implements AutoCloseable {
  /**
   * The URL of a temporary database, which is deleted on close. It is an SQLite file whose commits
   * skip fsync. SQLite's in-memory mode is not used because it has no write-ahead log, so readers
   * would either block on the writer or see uncommitted data.
   */
  public static final String MEMORY = "memory";

  /** The default PostgreSQL schema. */
  public static final String SCHEMA = "grapevine";

  private static final Logger LOG = LoggerFactory.getLogger(Database.class);
  private static final Duration READER_TIMEOUT = Duration.ofSeconds(5);

  /**
   * The connection timeout when all reads share one connection. It must outlast the slowest query.
   */
  private static final Duration SINGLE_READER_TIMEOUT = Duration.ofSeconds(15);

  private static final Duration SCAN_TIMEOUT = Duration.ofMinutes(2);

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

  /** When closed, unlocks the SQLite file, or deletes it if it is temporary. */
  private final AutoCloseable resource;

  /** When closed, unlocks the folder, or deletes it if it is temporary. */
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
   * Locks and returns the configured folder. Falls back to a temporary folder if the configured one
   * is read-only or locked by another process.
   */
  private Path claimFolder(@Nullable Path wanted) {
    try {
      if (wanted != null) {
        folderLease = SqliteFile.lock(wanted);
        return wanted;
      }
    } catch (StoreException unusable) {
      LOG.debug(
          "The configured folder cannot be locked; storing files in a temporary folder", unusable);
    }
    Path temporary = TemporaryFolders.newPath();
    folderLease = () -> FileSystemUtils.deleteRecursively(temporary);
    return temporary;
  }

  /**
   * Opens a database, creating the SQLite file if it does not exist.
   *
   * @throws StoreException on failure, with a message that suggests a fix
   */
  public static Database open(DatabaseConfig config) {
    return open(config, UnaryOperator.identity());
  }

  /**
   * Opens a database.
   *
   * @param wrapper wraps the writer's connections, for tests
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
    if (isPostgres(config.url())) {
      PGSimpleDataSource source = Postgres.source(config);
      String name = Postgres.name(source);
      String schema = Postgres.schema(config);
      boolean isPooled = Postgres.checkAndDetectPooler(source, name, schema);
      if (isPooled) {
        LOG.info(
            "The store {} is behind a connection pooler, so this peer polls for changes and"
                + " disables server-side prepared statements",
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
        "grapevine.storage.url must start with jdbc:sqlite:, jdbc:postgresql: or postgres://, or be"
            + " 'memory'");
  }

  /** Whether a URL names a PostgreSQL database, as a JDBC URL or as {@code postgres://...}. */
  public static boolean isPostgres(String url) {
    return PostgresUrl.matches(url);
  }

  /**
   * Opens a PostgreSQL database using the application's connection pool. The store holds two
   * connections permanently, one for writes and one for reads and notifications, so it never
   * competes with the application for a connection.
   *
   * @throws StoreException on failure, with a message that suggests a fix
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
            config.retryTimeout(),
            config.maxQueue(),
            config.maxQueueBytes(),
            config.folder());
    SqlParser parser = new SqlParser(Dialect.POSTGRESQL, Postgres.schema(own));
    DataSource tables = Postgres.keepingLoginTimeout(Postgres.borrowing(pool));
    boolean isPooled = Postgres.checkAndDetectPooler(tables, name, parser.schema());
    Postgres.migrate(tables, parser, name, Migrations.CORE, Database.class.getClassLoader());
    return new Database(parser, name, tables::getConnection, tables, own, isPooled, () -> {});
  }

  /**
   * Returns the SQL script that initializes an empty PostgreSQL schema, for deployments in which
   * peers lack the privilege to create tables.
   */
  public static String schemaScript(String schema, List<String> modules) {
    String checked = Postgres.schema(DatabaseConfig.of(PostgresUrl.JDBC).inSchema(schema));
    return new Migrations(new SqlParser(Dialect.POSTGRESQL, checked), "")
        .script(modules, Database.class.getClassLoader());
  }

  /**
   * Returns whether the SQLite driver is on the class path. Applications that use PostgreSQL may
   * exclude it.
   */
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
                  + " writable, or choose another one with -Djava.io.tmpdir.")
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
      String advice =
          broken.getErrorCode() == SQLiteErrorCode.SQLITE_CORRUPT.code
              ? ". Restore a backup into an empty folder, without the old -wal and -shm files."
              : "";
      throw new StoreException(
          "The store %s cannot be opened: %s%s".formatted(file, broken.getMessage(), advice),
          broken);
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
        (config.readers() == 1 ? SINGLE_READER_TIMEOUT : READER_TIMEOUT).toMillis());
    // Never retire connections, because the application's pool may have no replacement available.
    readers.setMaxLifetime(0);
    if (dialect == Dialect.SQLITE) {
      readers.setConnectionInitSql("PRAGMA query_only = ON");
    }
    return new HikariDataSource(readers);
  }

  /**
   * Migrates a module's tables, using the scripts in {@code io/grapevine/<module>/migration} that
   * the context class loader finds.
   *
   * @throws StoreException on failure, with a message that suggests a fix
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
   * Configures an S3-compatible bucket for new files. Must be called once, before {@link #blobs}.
   *
   * @param url the URL of the bucket, or null to check only that the store has no files in a bucket
   * @param store the id of this store, which is the prefix of its objects
   * @param hasWorked whether the store has used this URL before; if so, an outage does not prevent
   *     startup
   * @throws StoreException if the bucket is misconfigured
   */
  public void useBucket(@Nullable String url, String store, boolean hasWorked) {
    if (url == null) {
      if (SqlBlobs.needsBucket(this)) {
        throw new StoreException(
            "The store %s has files in a bucket. Set grapevine.storage.bucket.".formatted(name));
      }
    } else if (!isDurable()) {
      throw new StoreException(
          "A temporary store cannot use a bucket, because its files would never be deleted. Remove"
              + " grapevine.storage.bucket.");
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

  /** Returns the space on the disk that holds a durable SQLite file. May block briefly. */
  public DiskSpace diskSpace() {
    return isDurableFile() ? gauge.current() : DiskSpace.UNKNOWN;
  }

  /** Like {@link #diskSpace}, but never blocks, so the value may be stale after an idle period. */
  public DiskSpace latestDiskSpace() {
    return isDurableFile() ? gauge.latest() : DiskSpace.UNKNOWN;
  }

  /**
   * Measures the disk space. Free pages in the database file count as free space, because SQLite
   * reuses them. The write-ahead log counts as used space.
   */
  private DiskSpace measure() {
    long used =
        reads
            .sql(
                "SELECT (page_count - freelist_count) * page_size FROM pragma_page_count,"
                    + " pragma_freelist_count, pragma_page_size")
            .query((row, _) -> row.getLong(1))
            .single();
    DiskSpace disk = DiskSpace.of(Path.of(name));
    return new DiskSpace(disk.free() + new File(name).length() - used, disk.total());
  }

  /**
   * Returns the clock shared by all peers on this database: the server's clock on PostgreSQL, and
   * the system clock on SQLite.
   */
  public InstantSource clock() {
    return clock;
  }

  /** Returns the writer, which performs all changes to the database. */
  public GroupWriter writer() {
    return writer;
  }

  /**
   * Executes a write in the caller's transaction, which must be on this PostgreSQL database. The
   * caller is responsible for committing.
   */
  public void writeWith(Connection transaction, Write write) throws SQLException {
    if (dialect == Dialect.SQLITE) {
      throw new IllegalStateException("only the store's writer thread may write to SQLite");
    }
    WriteBatch batch = new WriteBatch(transaction, parser);
    try {
      write.addTo(batch);
      batch.sendAlone();
    } finally {
      batch.close();
    }
  }

  /**
   * Parses a short statement in the notation of {@link SqlParser}. Parsed statements are cached.
   */
  public Sql sql(String source) {
    return parser.parse(source);
  }

  /** Loads named statements from a resource file in the package of the given class. */
  public Statements statements(Class<?> owner, String file) {
    return new Statements(owner, file, parser);
  }

  /** Returns a lazy query of committed data, which runs when the caller fetches its rows. */
  public <T> JdbcClient.MappedQuerySpec<T> query(Sql sql, RowMapper<T> mapper) {
    return reads.sql(sql.text()).params(sql.values()).query(mapper);
  }

  /** Runs a query of committed data, and translates its failures like {@link StoreFailures}. */
  public <T> List<T> list(Sql sql, RowMapper<T> mapper) {
    return StoreFailures.read(query(sql, mapper)::list);
  }

  /** Like {@link #list}, for only the first row. */
  public <T> Optional<T> first(Sql sql, RowMapper<T> mapper) {
    return list(sql, mapper).stream().findFirst();
  }

  /**
   * Runs statements in the writer's transaction, so that its planner settings apply, and waits for
   * the commit.
   */
  public <T> T call(GroupWriter.Call<T> call) {
    return StoreFailures.join(writer.call(call));
  }

  /** Runs a query of committed data, and passes each row to a reader. */
  public void forEachRow(Sql sql, RowCallbackHandler reader) {
    reads.sql(sql.text()).params(sql.values()).query(reader);
  }

  /**
   * Returns the channel for exchanging notifications with other processes that use this database.
   */
  public Notifications notifications() {
    return notifications;
  }

  /**
   * Runs a query that has per-row subqueries, with PostgreSQL's JIT disabled. The planner
   * overestimates the cost of such queries, and would spend almost a second compiling them on every
   * run.
   */
  public <T> List<T> scan(Sql sql, RowMapper<T> mapper) {
    if (dialect == Dialect.SQLITE) {
      return query(sql, mapper).list();
    }
    try (Connection connection = pool.getConnection()) {
      // The pool rolls this transaction back, and undoes the settings.
      connection.setAutoCommit(false);
      connection.setNetworkTimeout(Runnable::run, (int) SCAN_TIMEOUT.toMillis());
      JdbcClient transaction = JdbcClient.create(new SingleConnectionDataSource(connection, true));
      transaction.sql("SET LOCAL jit = off").update();
      return transaction.sql(sql.text()).params(sql.values()).query(mapper).list();
    } catch (SQLException failed) {
      throw new UncategorizedSQLException("scan", null, failed);
    }
  }

  /** Returns this peer's local folder for files. */
  public FileFolder folder() {
    return folder;
  }

  /** Returns the storage for file contents. */
  public BlobStore blobs() {
    return blobs;
  }

  /** Flushes pending writes, subject to a timeout, and closes the connections. */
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
