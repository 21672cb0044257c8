package io.grapevine.starter;

import com.zaxxer.hikari.HikariDataSource;
import io.grapevine.files.PrivateFiles;
import io.grapevine.network.membership.MembershipFile;
import io.grapevine.starter.settings.StartupException;
import io.grapevine.storage.peers.StoreNetwork;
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
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.core.env.Environment;
import org.springframework.util.FileSystemUtils;

/**
 * The default settings of an embedded peer, where they differ from the standalone service's. An
 * embedded peer binds no fixed port, uses no multicast, and stores its jobs in the application's
 * database if that is PostgreSQL.
 */
final class EmbeddedDefaults implements Closeable {
  /**
   * Queries the application's schema. Falls back to the search path if the schema does not exist
   * yet, or if the current schema is the store's own, which happens when the database user is named
   * {@code grapevine}.
   */
  private static final String CURRENT_SCHEMA =
      "SELECT coalesce(nullif(current_schema(), 'grapevine'),"
          + " btrim(split_part(replace(current_setting('search_path'), '\"$user\",', ''), ',', 1),"
          + " ' \"'))";

  /** Matches the URLs of in-memory databases in H2, HSQLDB, Derby and SQLite. */
  private static final Pattern IN_MEMORY = Pattern.compile(":mem(ory)?:|[?&]mode=memory");

  private static final String STORE = "grapevine.storage.url";
  private static final String IDENTITY = "grapevine.identity.key-file";

  /**
   * Pool connections not counted as worker slots: two for the store and two for the application.
   */
  private static final int RESERVED_CONNECTIONS = 4;

  private static final int DEFAULT_POOL_SIZE = 10;
  private static final int MAX_SLOTS = 16;

  private static final String SQLITE_FILE = "grapevine.db";
  private static final Path DATA = Path.of("grapevine-data");

  /** The lock files held by the application contexts in this process. */
  private static final Set<Path> CLAIMED = ConcurrentHashMap.newKeySet();

  private final Map<String, Object> values = new HashMap<>();
  private final boolean isTest;
  private final Path sqliteFile;
  private final boolean hasStoreForJobs;
  private final boolean isStoreInApplicationDatabase;
  private final @Nullable DataSource storePool;
  private boolean hasFolder = true;
  private @Nullable String applicationSchema;

  /** Releases the data directory. */
  private Closeable directory = () -> {};

  /**
   * @param dataSource the application's data source; null if it has none, or no primary one
   * @param qualified the {@code @GrapevineDataSource}; null if there is none
   * @param all all data sources of the application, which count only if none is the primary one
   */
  EmbeddedDefaults(
      Environment environment,
      @Nullable DataSource dataSource,
      @Nullable DataSource qualified,
      Iterable<DataSource> all)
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
    boolean isShared = storePool != null || (store != null && Database.isPostgres(store.strip()));

    Path identity;
    if (isTest) {
      Path temporary = Files.createTempDirectory("grapevine-test");
      directory = () -> FileSystemUtils.deleteRecursively(temporary);
      identity = temporary.resolve("peer.key");
      values.put(STORE, Database.MEMORY);
      values.put("grapevine.outbox.initialize-schema", "always");
    } else {
      String given = settings.bind(IDENTITY, String.class).orElse(null);
      boolean isInvited = hasNetworkSetting(settings, "invitation");
      identity =
          given != null ? Path.of(given) : folder(!isShared || isInvited).resolve("peer.key");
      if (isInvited || hasJoined(settings, identity)) {
        // As a requester it would keep jobs and schedules in a store that its inviter never sees.
        values.put("grapevine.roles", "worker");
      }
    }
    hasStoreForJobs =
        store != null || isShared || !isAnyDurable(dataSource == null ? all : List.of(dataSource));
    values.put(IDENTITY, identity.toString());
    sqliteFile = identity.resolveSibling(SQLITE_FILE);
    values.putIfAbsent(STORE, "jdbc:sqlite:" + sqliteFile);
    values.put(
        "grapevine.network.listen", isShared ? "/ip4/0.0.0.0/tcp/0" : "/ip4/127.0.0.1/tcp/0");
    values.put("grapevine.network.mdns", false);
    values.put(
        "grapevine.worker.slots",
        dataSource == null
            ? MAX_SLOTS
            : Math.clamp((long) poolSize(dataSource) - RESERVED_CONNECTIONS, 1, MAX_SLOTS));
  }

  /** Whether an earlier start redeemed an invitation, and no setting names another network. */
  private static boolean hasJoined(Binder settings, Path identity) {
    return Files.exists(MembershipFile.beside(identity).path())
        && !hasNetworkSetting(settings, "secret-file")
        && !hasNetworkSetting(settings, "key-file");
  }

  private static boolean hasNetworkSetting(Binder settings, String name) {
    return settings.bind("grapevine.network." + name, String.class).isBound();
  }

  /** Uses the data source as the store if it is PostgreSQL, and returns whether it is. */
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
    if (poolSize(dataSource) < RESERVED_CONNECTIONS) {
      throw new StartupException(
          "The connection pool must have at least four connections, because Grapevine permanently"
              + " holds two. Raise its maximum-pool-size, or declare a @GrapevineDataSource.");
    }
    values.put(STORE, databaseOf(dataSource));
    return true;
  }

  private static int poolSize(DataSource dataSource) throws SQLException {
    int size =
        dataSource.isWrapperFor(HikariDataSource.class)
            ? dataSource.unwrap(HikariDataSource.class).getMaximumPoolSize()
            : 0;
    return size > 0 ? size : DEFAULT_POOL_SIZE;
  }

  /** Returns the JDBC URL without its parameters. */
  private static String databaseOf(DataSource dataSource) throws SQLException {
    try (Connection connection = dataSource.getConnection()) {
      return String.valueOf(connection.getMetaData().getURL()).replaceFirst("\\?.*", "");
    }
  }

  /**
   * Claims a data directory. If that fails and the directory is optional, returns a temporary path
   * instead. With PostgreSQL the directory is optional: it only lets a restarted instance resume
   * its jobs without waiting for its old lease to expire.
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

  /**
   * Returns the SQLite files in which earlier starts may have kept jobs. That includes the
   * directories of other instances, since fewer instances may start than before.
   */
  List<Path> sqliteFiles() {
    Stream<Path> numbered =
        Stream.iterate(1, number -> number + 1)
            .map(number -> DATA.resolve(String.valueOf(number)))
            .takeWhile(Files::isDirectory)
            .map(folder -> folder.resolve(SQLITE_FILE));
    // Without a writable directory, the file of an earlier start may still be on a read-only
    // volume.
    return sqliteFile.startsWith(DATA) || !hasFolder
        ? Stream.concat(Stream.of(sqliteFile), numbered).distinct().toList()
        : List.of(sqliteFile);
  }

  /**
   * Whether this application can keep jobs. It cannot if its own data is durable while its store is
   * a local file that was never chosen, because a new container would lose committed jobs.
   */
  boolean hasStoreForJobs() {
    return hasStoreForJobs;
  }

  void requireStoreForJobs() {
    if (!hasStoreForJobs) {
      throw new StartupException(
          "Grapevine cannot keep jobs in the application's database, because the application has no"
              + " primary DataSource on PostgreSQL. A local file would lose them with its disk, as"
              + " in a new container. Set grapevine.storage.url to a PostgreSQL database, or to an"
              + " SQLite file on a persistent disk. The jobs of earlier starts, if there are any,"
              + " are in jdbc:sqlite:"
              + sqliteFile.toAbsolutePath());
    }
  }

  /** Whether the identity is stored in a file. If not, a new one is generated at every startup. */
  boolean hasFolder() {
    return hasFolder;
  }

  /** The store's connection pool; null if the store connects by its own URL. */
  @Nullable DataSource storePool() {
    return storePool;
  }

  /**
   * Locks the first of the directories 1, 2, and so on that no running instance holds. This lets
   * instances share a working directory, and a restarted instance recover an identity and its jobs.
   */
  private Path claimDirectory() throws IOException {
    for (int number = 1; ; number++) {
      Path folder = DATA.resolve(String.valueOf(number));
      Path lock = folder.resolve("instance.lock").toAbsolutePath();
      // Check in memory first, since closing a second channel to the file would release this
      // process's lock.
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

  private static boolean isAnyDurable(Iterable<DataSource> dataSources) throws SQLException {
    for (DataSource dataSource : dataSources) {
      try (Connection connection = dataSource.getConnection()) {
        if (!IN_MEMORY.matcher(String.valueOf(connection.getMetaData().getURL())).find()) {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Throws if the store belongs to another application in the same database, as when staging and
   * production share a database.
   */
  void requireOwnStore(StoreNetwork store) {
    String first = applicationSchema == null ? null : store.applicationSchema(applicationSchema);
    if (!Objects.equals(first, applicationSchema)) {
      throw new StartupException(
          "The jobs in the schema grapevine belong to the application with the schema %s, but this application uses %s. Set grapevine.storage.schema to a new name for a separate store, or to grapevine to share the jobs."
              .formatted(first, applicationSchema));
    }
  }

  boolean isStoreInApplicationDatabase() {
    return isStoreInApplicationDatabase;
  }

  /**
   * Returns the application's property sources followed by the defaults. In test mode, the
   * application's storage, identity and network settings are ignored.
   */
  List<ConfigurationPropertySource> withDefaults(Iterable<ConfigurationPropertySource> given) {
    List<ConfigurationPropertySource> sources = new ArrayList<>();
    given.forEach(
        source -> sources.add(isTest ? source.filter(name -> !isIgnoredInTests(name)) : source));
    sources.add(new MapConfigurationPropertySource(values));
    return sources;
  }

  private static boolean isIgnoredInTests(ConfigurationPropertyName name) {
    return Stream.of("storage", "identity", "network")
        .anyMatch(group -> ConfigurationPropertyName.of("grapevine." + group).isAncestorOf(name));
  }

  @Override
  public void close() throws IOException {
    directory.close();
  }
}
