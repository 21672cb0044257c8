package io.grapevine.storage.sql;

import io.grapevine.files.DiskSpace;
import io.grapevine.files.PrivateFiles;
import io.grapevine.files.TemporaryFolders;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteDataSource;
import org.sqlite.SQLiteJDBCLoader;
import org.sqlite.SQLiteOpenMode;
import org.sqlite.util.LibraryLoaderUtil;
import org.sqlite.util.OSInfo;

/**
 * Creates connections to an SQLite file in WAL mode, which lets readers run concurrently with the
 * writer.
 */
public final class SqliteFile {
  static final String URL = "jdbc:sqlite:";
  private static final String LIBRARY_DIRECTORY = "org.sqlite.tmpdir";
  private static final Logger LOG = LoggerFactory.getLogger(SqliteFile.class);
  private static final int BUSY_MILLIS = 5_000;
  private static final int CACHE_KIBIBYTES = 16 * 1_024;
  private static final int WAL_BYTES_KEPT = 64 << 20;

  /**
   * The WAL size, in pages, that triggers a checkpoint. Many commits change the same pages, so less
   * frequent checkpoints copy less data in total.
   */
  private static final int MAX_WAL_PAGES = 10_000;

  /**
   * How long a WAL truncation waits for readers. The wait is short because a backup may keep
   * reading for minutes.
   */
  private static final int TRUNCATION_BUSY_MILLIS = 10;

  private static boolean isLoaded;

  private SqliteFile() {}

  /**
   * Returns the database file that a JDBC URL refers to, creating it if it does not exist.
   *
   * @throws StoreException if the URL is invalid or the file cannot be created
   */
  static Path of(String url) {
    String name = url.substring(URL.length());
    if (name.isBlank() || name.startsWith(":") || name.contains("?")) {
      throw new StoreException(
          "grapevine.storage.url is '%s'; expected a file URL such as jdbc:sqlite:data/grapevine.db"
              .formatted(url));
    }
    try {
      Path file = Path.of(name).toAbsolutePath();
      Path directory = file.getParent();
      if (directory != null) {
        PrivateFiles.createDirectories(directory);
      }
      if (!Files.exists(file)) {
        // SQLite syncs the directory only for the files that it creates itself.
        PrivateFiles.createFile(file);
      }
      return file;
    } catch (InvalidPathException | IOException impossible) {
      throw new StoreException(
          "The store %s cannot be created: %s. Make its directory writable, or set"
                  .formatted(name, impossible.getMessage())
              + " grapevine.storage.url.",
          impossible);
    }
  }

  /**
   * Acquires an exclusive lock on the store, which is held until the channel is closed or this
   * process exits.
   *
   * @throws StoreException if this or another process has the lock
   */
  static FileChannel lock(Path file) {
    try {
      FileChannel channel =
          FileChannel.open(
              Path.of(file + ".lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      try {
        if (channel.tryLock() != null) {
          return channel;
        }
      } catch (OverlappingFileLockException _) {
        // This process has the lock.
      }
      channel.close();
      throw new StoreException(
          "The store %s is in use by another peer. Stop that peer, or start this peer in another directory."
              .formatted(file));
    } catch (IOException unusable) {
      throw new StoreException(
          "The store %s cannot be locked: %s".formatted(file, unusable.getMessage()), unusable);
    }
  }

  /**
   * Enables WAL mode and incremental vacuum, which lets the file shrink after deletions. The vacuum
   * mode must be set while the database is still empty.
   */
  static void prepare(Path file) throws SQLException {
    loadLibrary(file);
    try (Connection connection = source(file, new SQLiteConfig()).getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute("PRAGMA busy_timeout = " + BUSY_MILLIS);
      statement.execute("PRAGMA auto_vacuum = INCREMENTAL");
      statement.execute("PRAGMA journal_mode = WAL");
    }
  }

  /**
   * Loads the native library. The driver extracts it to the temporary directory. If that is mounted
   * noexec, as in many containers, the library is extracted next to the database instead.
   */
  private static synchronized void loadLibrary(Path file) throws SQLException {
    if (isLoaded) {
      return;
    }
    String chosen = System.getProperty(LIBRARY_DIRECTORY);
    try {
      loadLibraryIn(chosen != null ? Path.of(chosen) : TemporaryFolders.create());
    } catch (IOException | SQLException refused) {
      requireSupportedPlatform();
      Path beside = file.getParent();
      if (beside == null || chosen != null) {
        throw new SQLException("the native library of SQLite cannot be loaded", refused);
      }
      LOG.info(
          "SQLite's native library cannot be loaded from the temporary directory (possibly mounted"
              + " noexec); extracting it to {}",
          beside);
      loadLibraryIn(beside);
    } finally {
      if (chosen == null) {
        // Leave the application's system properties as they were.
        System.clearProperty(LIBRARY_DIRECTORY);
      }
    }
  }

  private static void loadLibraryIn(Path directory) throws SQLException {
    System.setProperty(LIBRARY_DIRECTORY, directory.toString());
    try {
      isLoaded = SQLiteJDBCLoader.initialize();
    } catch (Exception refused) {
      throw new SQLException(
          ("SQLite's native library cannot be loaded in %s. Specify a directory that allows"
                  + " execution with -D%s=DIRECTORY.")
              .formatted(directory, LIBRARY_DIRECTORY),
          refused);
    }
  }

  /**
   * Checks that the driver bundles a native library for this platform.
   *
   * @throws StoreException if it does not
   */
  private static void requireSupportedPlatform() {
    String folder = LibraryLoaderUtil.getNativeLibResourcePath();
    String name = LibraryLoaderUtil.getNativeLibName();
    if (!LibraryLoaderUtil.hasNativeLib(folder, name)) {
      throw new StoreException(
          ("The driver has no SQLite library for %s. Build one and specify its folder with"
                  + " -Dorg.sqlite.lib.path=FOLDER, or set grapevine.storage.url to PostgreSQL.")
              .formatted(OSInfo.getNativeLibFolderPathForCurrentOS()));
    }
  }

  /**
   * Describes the unfinished jobs and the schedules in a store, or returns empty if it has none.
   * Schedules of annotated methods do not count, because the code declares them again in any store.
   * The file is opened read-only.
   *
   * @throws SQLException if the file is not a readable store
   */
  public static Optional<String> pendingWork(Path file) throws SQLException {
    String count =
        "SELECT count(*) AS job_count, (SELECT count(*) FROM main.schedules WHERE origin <>"
            + " 'ANNOTATION') AS schedule_count FROM main.jobs WHERE outcome IS NULL AND parent IS"
            + " NULL";
    SQLiteConfig config = new SQLiteConfig();
    config.setReadOnly(true);
    loadLibrary(file);
    try (Connection connection = source(file, config).getConnection();
        Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(count)) {
      long jobs = row.next() ? row.getLong("job_count") : 0;
      long schedules = row.getLong("schedule_count");
      return jobs + schedules == 0
          ? Optional.empty()
          : Optional.of("unfinished jobs: %s, schedules: %s".formatted(jobs, schedules));
    }
  }

  /**
   * @param isDurable whether each commit is synced, so that it survives a power cut
   */
  static SQLiteDataSource writing(Path file, boolean isDurable) {
    SQLiteConfig config = config();
    if (!isDurable) {
      config.setSynchronous(SQLiteConfig.SynchronousMode.OFF);
    }
    return source(file, config);
  }

  /** Opens a connection for the writer. */
  static Connection connect(DataSource writing) throws SQLException {
    Connection connection = writing.getConnection();
    // The driver version managed by Spring Boot 4.0 has no configuration option for this pragma.
    try (Statement statement = connection.createStatement()) {
      statement.execute("PRAGMA wal_autocheckpoint = " + MAX_WAL_PAGES);
      return connection;
    } catch (SQLException failed) {
      connection.close();
      throw failed;
    }
  }

  /**
   * Checkpoints and truncates the write-ahead log if it is too large for the remaining disk space.
   */
  static void truncateWalIfLarge(String file, Connection writer) throws SQLException {
    File log = new File(file + "-wal");
    DiskSpace disk = new DiskSpace(log.getUsableSpace(), log.getTotalSpace());
    // Some file systems cannot report their capacity, and return zero.
    if (log.length() <= disk.forWal() || disk.total() == 0) {
      return;
    }
    try (Statement statement = writer.createStatement()) {
      // A checkpoint cannot run inside a transaction.
      writer.setAutoCommit(true);
      statement.execute("PRAGMA busy_timeout = " + TRUNCATION_BUSY_MILLIS);
      try (Statement checkpoint = writer.createStatement()) {
        checkpoint.execute("PRAGMA wal_checkpoint(TRUNCATE)");
      } catch (SQLException _) {
        // The disk is too full even for a checkpoint. The connection is still usable, so retry
        // after the next commit.
      }
      statement.execute("PRAGMA busy_timeout = " + BUSY_MILLIS);
    }
    writer.setAutoCommit(false);
  }

  static SQLiteDataSource reading(Path file) {
    SQLiteConfig config = config();
    config.setTransactionMode(SQLiteConfig.TransactionMode.DEFERRED);
    return source(file, config);
  }

  private static SQLiteConfig config() {
    SQLiteConfig config = new SQLiteConfig();
    config.setJournalMode(SQLiteConfig.JournalMode.WAL);
    config.setSynchronous(SQLiteConfig.SynchronousMode.FULL);
    // On macOS, a plain fsync does not flush the drive's write cache.
    config.enableFullSync(true);
    config.setTransactionMode(SQLiteConfig.TransactionMode.IMMEDIATE);
    config.setBusyTimeout(BUSY_MILLIS);
    config.setJournalSizeLimit(WAL_BYTES_KEPT);
    config.setCacheSize(-CACHE_KIBIBYTES);
    config.setTempStore(SQLiteConfig.TempStore.MEMORY);
    // If a temp file cleaner has deleted the file, open connections keep working. New connections
    // must fail rather than create an empty database.
    config.resetOpenMode(SQLiteOpenMode.CREATE);
    return config;
  }

  private static SQLiteDataSource source(Path file, SQLiteConfig config) {
    SQLiteDataSource source = new SQLiteDataSource(config);
    source.setUrl(URL + file);
    return source;
  }
}
