package io.grapevine.starter;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.zaxxer.hikari.HikariDataSource;
import io.grapevine.coordination.machine.PrivateFiles;
import io.grapevine.storage.sql.Database;
import java.io.Closeable;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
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
 * The settings of a peer inside another application, where they differ from those of the service. A
 * guest claims no fixed port, uses neither multicast nor UPnP, and keeps its jobs in the
 * application's database if that is PostgreSQL.
 */
final class EmbeddedDefaults implements Closeable {
  private static final String STORE = "grapevine.storage.url";
  private static final String IDENTITY = "grapevine.identity.key-file";
  private static final Path DATA = Path.of("grapevine-data");

  /** The lock files that contexts in this process have. */
  private static final Set<Path> CLAIMED = ConcurrentHashMap.newKeySet();

  private final Map<String, Object> values = new HashMap<>();
  private final boolean isTest;
  private final boolean isStoreInApplicationDatabase;

  /** Gives up the data directory. */
  private Closeable directory = () -> {};

  /**
   * @param dataSource of the application; absent if it has none, or no primary one
   */
  EmbeddedDefaults(Environment environment, @Nullable DataSource dataSource)
      throws IOException, SQLException {
    Binder settings = Binder.get(environment);
    isTest = settings.bind("grapevine.test", Boolean.class).orElse(false);
    String store = isTest ? Database.MEMORY : settings.bind(STORE, String.class).orElse(null);
    isStoreInApplicationDatabase =
        store == null && dataSource != null && usePostgres(dataSource, environment);

    Path identity;
    if (isTest) {
      Path temporary = Files.createTempDirectory("grapevine-test");
      directory = () -> FileSystemUtils.deleteRecursively(temporary);
      identity = temporary.resolve("peer.key");
      values.put(STORE, Database.MEMORY);
      values.put("grapevine.outbox.initialize-schema", "always");
    } else {
      String given = settings.bind(IDENTITY, String.class).orElse(null);
      identity = given != null ? Path.of(given) : claimDirectory().resolve("peer.key");
    }
    boolean isShared =
        isStoreInApplicationDatabase || (store != null && store.startsWith("jdbc:postgresql:"));
    values.put(IDENTITY, identity.toString());
    values.putIfAbsent(STORE, "jdbc:sqlite:" + identity.resolveSibling("grapevine.db"));
    values.put(
        "grapevine.network.listen", isShared ? "/ip4/0.0.0.0/tcp/0" : "/ip4/127.0.0.1/tcp/0");
    values.put("grapevine.network.mdns", false);
    values.put("grapevine.network.port-mapping", false);
  }

  /**
   * Makes the application's database the store, if it is PostgreSQL. The store opens connections of
   * its own, because it keeps two of them for good and must not wait for the application's pool.
   */
  private boolean usePostgres(DataSource dataSource, Environment environment) throws SQLException {
    StringBuilder url = new StringBuilder();
    try (Connection connection = dataSource.getConnection()) {
      DatabaseMetaData database = connection.getMetaData();
      if (!database.getDatabaseProductName().equals("PostgreSQL")) {
        return false;
      }
      url.append(database.getURL()).append(database.getURL().contains("?") ? '&' : '?');
      values.put("grapevine.storage.user", database.getUserName());
    }
    String password = environment.getProperty("spring.datasource.password");
    if (dataSource.isWrapperFor(HikariDataSource.class)) {
      HikariDataSource pool = dataSource.unwrap(HikariDataSource.class);
      password = pool.getPassword();
      // These may be settings of TLS.
      pool.getDataSourceProperties()
          .forEach(
              (name, value) ->
                  url.append(name + "=" + URLEncoder.encode(value.toString(), UTF_8) + "&"));
    }
    if (password != null) {
      values.put("grapevine.storage.password", password);
    }
    // The last value of a parameter counts.
    values.put(STORE, url + "currentSchema=" + Database.SCHEMA);
    return true;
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
