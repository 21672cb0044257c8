package io.grapevine.starter;

import com.zaxxer.hikari.HikariDataSource;
import io.grapevine.files.PrivateFiles;
import io.grapevine.starter.settings.StartupException;
import io.grapevine.storage.jobs.StoreNetwork;
import io.grapevine.storage.sql.Database;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.core.env.Environment;
import org.springframework.util.FileSystemUtils;

/**
 * The settings of a peer inside another application, where they differ from those of the service. A
 * guest claims no fixed port, uses no multicast, and keeps its jobs in the application's database
 * if that is PostgreSQL.
 */
final class EmbeddedDefaults implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(EmbeddedDefaults.class);

  /**
   * The schema in which the application works. One that does not exist yet is taken from the search
   * path, and so is the one behind the store's own, which comes first for a user of that name.
   */
  private static final String CURRENT_SCHEMA =
      "SELECT coalesce(nullif(current_schema(), 'grapevine'),"
          + " btrim(split_part(replace(current_setting('search_path'), '\"$user\",', ''), ',', 1),"
          + " ' \"'))";

  private static final String STORE = "grapevine.storage.url";
  private static final String IDENTITY = "grapevine.identity.key-file";

  /** The store keeps two connections of the pool, and two more are left to the application. */
  private static final int SPARED_CONNECTIONS = 4;

  private static final int USUAL_POOL_SIZE = 10;
  private static final int MAX_SLOTS = 16;

  private static final Path DATA = Path.of("grapevine-data");

  /** The lock files that contexts in this process have. */
  private static final Set<Path> CLAIMED = ConcurrentHashMap.newKeySet();

  private final Map<String, Object> values = new HashMap<>();
  private final boolean isTest;
  private final Path sqliteFile;
  private final boolean isStoreInApplicationDatabase;
  private final @Nullable DataSource storePool;
  private boolean hasFolder = true;
  private @Nullable String applicationSchema;

  /** Gives up the data directory. */
  private Closeable directory = () -> {};

  /**
   * @param dataSource the data source of the application; null if it has none, or no primary one
   * @param qualified the data source that is marked for the store; null if there is none
   */
  EmbeddedDefaults(
      Environment environment, @Nullable DataSource dataSource, @Nullable DataSource qualified)
      throws IOException, SQLException {
    Binder settings = Binder.get(environment);
    isTest = settings.bind("grapevine.test", Boolean.class).orElse(false);
    String store = isTest ? Database.MEMORY : settings.bind(STORE, String.class).orElse(null);
    DataSource candidate = qualified == null ? dataSource : qualified;
    storePool =
        store == null && candidate != null && usePostgres(candidate, qualified != null)
            ? candidate
            : null;
    isStoreInApplicationDatabase =
        storePool != null
            && dataSource != null
            && databaseOf(dataSource).equals(databaseOf(storePool));
    boolean isShared = storePool != null || (store != null && store.startsWith("jdbc:postgresql:"));

    Path identity;
    if (isTest) {
      Path temporary = Files.createTempDirectory("grapevine-test");
      directory = () -> FileSystemUtils.deleteRecursively(temporary);
      identity = temporary.resolve("peer.key");
      values.put(STORE, Database.MEMORY);
      values.put("grapevine.outbox.initialize-schema", "always");
    } else {
      String given = settings.bind(IDENTITY, String.class).orElse(null);
      boolean needsFolder =
          !isShared || settings.bind("grapevine.network.invitation", String.class).isBound();
      identity = given != null ? Path.of(given) : folder(needsFolder).resolve("peer.key");
    }
    if (store == null && !isShared && dataSource != null && isDurable(dataSource)) {
      LOG.warn(
          "Jobs are kept in a local file in {}, and not in the application's database, so they are"
              + " lost with this disk. Put that folder on a volume and name the file in"
              + " grapevine.storage.url, or name a PostgreSQL database there.",
          identity.toAbsolutePath().getParent());
    }
    values.put(IDENTITY, identity.toString());
    sqliteFile = identity.resolveSibling("grapevine.db");
    values.putIfAbsent(STORE, "jdbc:sqlite:" + sqliteFile);
    values.put(
        "grapevine.network.listen", isShared ? "/ip4/0.0.0.0/tcp/0" : "/ip4/127.0.0.1/tcp/0");
    values.put("grapevine.network.mdns", false);
    values.put(
        "grapevine.worker.slots",
        dataSource == null
            ? MAX_SLOTS
            : Math.clamp((long) poolSize(dataSource) - SPARED_CONNECTIONS, 1, MAX_SLOTS));
  }

  /** Makes a database the store, if it is PostgreSQL. */
  private boolean usePostgres(DataSource dataSource, boolean isQualified) throws SQLException {
    try (Connection connection = dataSource.getConnection();
        Statement query = connection.createStatement()) {
      if (!connection.getMetaData().getDatabaseProductName().equals("PostgreSQL")) {
        if (isQualified) {
          throw new StartupException("The @GrapevineDataSource must be a PostgreSQL database.");
        }
        return false;
      }
      try (ResultSet row = query.executeQuery(CURRENT_SCHEMA)) {
        applicationSchema = row.next() ? row.getString(1) : null;
      }
    }
    if (poolSize(dataSource) < SPARED_CONNECTIONS) {
      throw new StartupException(
          "Grapevine keeps two connections of the pool, which must have at least four. Raise its"
              + " maximum-pool-size, or declare a @GrapevineDataSource.");
    }
    values.put(STORE, databaseOf(dataSource));
    return true;
  }

  private static int poolSize(DataSource dataSource) throws SQLException {
    int size =
        dataSource.isWrapperFor(HikariDataSource.class)
            ? dataSource.unwrap(HikariDataSource.class).getMaximumPoolSize()
            : 0;
    return size > 0 ? size : USUAL_POOL_SIZE;
  }

  /** The URL without its parameters. */
  private static String databaseOf(DataSource dataSource) throws SQLException {
    try (Connection connection = dataSource.getConnection()) {
      return String.valueOf(connection.getMetaData().getURL()).replaceFirst("\\?.*", "");
    }
  }

  /**
   * On PostgreSQL the folder only lets a restarted instance resume its jobs without waiting for its
   * old lease to expire.
   */
  private Path folder(boolean isNeeded) throws IOException {
    try {
      return claimDirectory();
    } catch (IOException unwritable) {
      if (isNeeded) {
        throw unwritable;
      }
      hasFolder = false;
      return Path.of(System.getProperty("java.io.tmpdir"), "grapevine-" + UUID.randomUUID());
    }
  }

  /** The file that is the store unless there is another one. */
  Path sqliteFile() {
    return sqliteFile;
  }

  /** Whether the identity is kept in a file. If not, each start has a new one. */
  boolean hasFolder() {
    return hasFolder;
  }

  /** The source of the store's connections; null if the store has a URL of its own. */
  @Nullable DataSource storePool() {
    return storePool;
  }

  /**
   * Locks the first of the directories 1, 2, and so on that no running instance has. So instances
   * can share a working directory, and one that restarts finds an identity and its jobs again.
   */
  private Path claimDirectory() throws IOException {
    for (int number = 1; ; number++) {
      Path folder = DATA.resolve(String.valueOf(number));
      Path lock = folder.resolve("instance.lock").toAbsolutePath();
      // Closing a second channel to the file would release the lock of this process.
      if (CLAIMED.add(lock)) {
        PrivateFiles.createDirectoryOf(lock);
        FileChannel channel =
            FileChannel.open(lock, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        directory =
            () -> {
              channel.close();
              CLAIMED.remove(lock);
            };
        if (channel.tryLock() != null) {
          return folder;
        }
        channel.close();
        CLAIMED.remove(lock);
      }
    }
  }

  private static boolean isDurable(DataSource dataSource) throws SQLException {
    return !databaseOf(dataSource).matches(".*:mem(ory)?:.*");
  }

  /**
   * Refuses the store of another application in the same database, such as staging beside
   * production.
   */
  void requireOwn(StoreNetwork store) {
    String first = applicationSchema == null ? null : store.applicationSchema(applicationSchema);
    if (!Objects.equals(first, applicationSchema)) {
      throw new StartupException(
          "The jobs in the schema grapevine belong to the application with the schema %s, and this one has %s. Set grapevine.storage.schema to a new name for a store of its own, or to grapevine to share the jobs."
              .formatted(first, applicationSchema));
    }
  }

  boolean isStoreInApplicationDatabase() {
    return isStoreInApplicationDatabase;
  }

  /**
   * The application's settings, followed by the defaults. A test has no say in store and network.
   */
  List<ConfigurationPropertySource> after(Iterable<ConfigurationPropertySource> given) {
    List<ConfigurationPropertySource> sources = new ArrayList<>();
    given.forEach(
        source -> sources.add(isTest ? source.filter(name -> !isOfPrivatePeer(name)) : source));
    sources.add(new MapConfigurationPropertySource(values));
    return sources;
  }

  private static boolean isOfPrivatePeer(ConfigurationPropertyName name) {
    return Stream.of("storage", "identity", "network")
        .anyMatch(group -> ConfigurationPropertyName.of("grapevine." + group).isAncestorOf(name));
  }

  @Override
  public void close() throws IOException {
    directory.close();
  }
}
