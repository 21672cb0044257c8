package io.grapevine.storage.sql;

import io.grapevine.files.DiskRoom;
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
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteDataSource;
import org.sqlite.SQLiteJDBCLoader;
import org.sqlite.SQLiteOpenMode;
import org.sqlite.util.LibraryLoaderUtil;
import org.sqlite.util.OSInfo;

/** Connections to an SQLite file, whose write-ahead log lets readers run beside the writer. */
public final class SqliteFile {
  static final String URL = "jdbc:sqlite:";
  private static final String LIBRARY_DIRECTORY = "org.sqlite.tmpdir";
  private static final Logger LOG = LoggerFactory.getLogger(SqliteFile.class);
  private static final int BUSY_MILLIS = 5_000;
  private static final int CACHE_KIBIBYTES = 16 * 1_024;
  private static final int WAL_BYTES_KEPT = 64 << 20;

  /**
   * The WAL size, in pages, that triggers a checkpoint. Many commits change the same pages, so rare
   * checkpoints copy less in total.
   */
  private static final int MAX_WAL_PAGES = 10_000;

  /** How long a truncation of the WAL waits for readers. A backup may read for minutes. */
  private static final int TRUNCATION_BUSY_MILLIS = 10;

  private static boolean isLoaded;

  private SqliteFile() {}

  /**
   * The file of a URL. It is created if it does not exist.
   *
   * @throws StoreException if that fails
   */
  static Path of(String url) {
    String name = url.substring(URL.length());
    if (name.isBlank() || name.startsWith(":") || name.contains("?")) {
      throw new StoreException(
          "grapevine.storage.url is '%s'; a file is named like jdbc:sqlite:data/grapevine.db"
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
   * Locks the store, until the channel is closed or this process ends in any way.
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
          "The store %s is used by another peer. Stop that one, or start this one in another directory."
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
   * Loads the native library. The driver unpacks it into the directory for temporary files. Where
   * that directory forbids execution, as in many containers, it is unpacked beside the database.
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
          "The directory for temporary files forbids execution; SQLite is unpacked into {}",
          beside);
      loadLibraryIn(beside);
    } finally {
      if (chosen == null) {
        // The properties belong to the application.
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
          ("SQLite's native library cannot be loaded in %s. Name a directory from which programs"
                  + " may run with -D%s=DIRECTORY.")
              .formatted(directory, LIBRARY_DIRECTORY),
          refused);
    }
  }

  /**
   * Explains a native library that failed to load.
   *
   * @throws StoreException if there is none for this platform
   */
  private static void requireSupportedPlatform() {
    String folder = LibraryLoaderUtil.getNativeLibResourcePath();
    String name = LibraryLoaderUtil.getNativeLibName();
    if (!LibraryLoaderUtil.hasNativeLib(folder, name)) {
      throw new StoreException(
          ("The driver has no SQLite library for %s. Build one and give Java its folder with"
                  + " -Dorg.sqlite.lib.path=FOLDER, or set grapevine.storage.url to PostgreSQL.")
              .formatted(OSInfo.getNativeLibFolderPathForCurrentOS()));
    }
  }

  /** Warns if a file that is no longer the store still has work. It is only read. */
  public static void warnIfLeftBehind(Path file) {
    String count =
        "SELECT count(*) AS job_count, (SELECT count(*) FROM main.schedules) AS schedule_count"
            + " FROM main.jobs WHERE outcome IS NULL AND parent IS NULL";
    SQLiteConfig config = new SQLiteConfig();
    config.setReadOnly(true);
    try {
      loadLibrary(file);
      try (Connection connection = source(file, config).getConnection();
          Statement statement = connection.createStatement();
          ResultSet row = statement.executeQuery(count)) {
        if (row.next() && row.getLong("job_count") + row.getLong("schedule_count") > 0) {
          LOG.warn(
              "The SQLite file {} still has work that does not run on PostgreSQL (unfinished jobs:"
                  + " {}, schedules: {}). Start a peer on that file to finish it, or submit it"
                  + " again and delete the file.",
              file,
              row.getLong("job_count"),
              row.getLong("schedule_count"));
        }
      }
    } catch (SQLException | StoreException unreadable) {
      LOG.warn(
          "The SQLite file {} cannot be checked for unfinished jobs: {}",
          file,
          unreadable.getMessage());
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
    // The driver that Spring Boot 4.0 chooses has no setting for this.
    try (Statement statement = connection.createStatement()) {
      statement.execute("PRAGMA wal_autocheckpoint = " + MAX_WAL_PAGES);
      return connection;
    } catch (SQLException failed) {
      connection.close();
      throw failed;
    }
  }

  /**
   * Checkpoints and truncates the write-ahead log if it is too large for a disk that is nearly
   * full.
   */
  static void truncateWalIfLarge(String file, Connection writer) throws SQLException {
    File log = new File(file + "-wal");
    DiskRoom disk = new DiskRoom(log.getUsableSpace(), log.getTotalSpace());
    // A file system that does not know its space reports a size of zero.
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
        // The disk is too full even for this. The connection is sound, and the next commit tries
        // again.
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
    // On macOS, a plain fsync leaves the bytes in the cache of the drive.
    config.enableFullSync(true);
    config.setTransactionMode(SQLiteConfig.TransactionMode.IMMEDIATE);
    config.setBusyTimeout(BUSY_MILLIS);
    config.setJournalSizeLimit(WAL_BYTES_KEPT);
    config.setCacheSize(-CACHE_KIBIBYTES);
    config.setTempStore(SQLiteConfig.TempStore.MEMORY);
    // If a cleaner of temporary files has deleted the file, the open connections still work. A new
    // one must fail, or it would create an empty database.
    config.resetOpenMode(SQLiteOpenMode.CREATE);
    return config;
  }

  private static SQLiteDataSource source(Path file, SQLiteConfig config) {
    SQLiteDataSource source = new SQLiteDataSource(config);
    source.setUrl(URL + file);
    return source;
  }
}
