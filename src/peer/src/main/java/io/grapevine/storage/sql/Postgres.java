package io.grapevine.storage.sql;

import java.util.Arrays;
import java.util.StringJoiner;
import javax.sql.DataSource;
import org.postgresql.PGProperty;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Connections to a PostgreSQL server. Every wait has a timeout. */
final class Postgres {
  static final String URL = "jdbc:postgresql:";
  private static final int DEFAULT_PORT = 5432;
  private static final int CONNECT_SECONDS = 3;
  private static final int ANSWER_SECONDS = 15;

  /** Longest answer to a statement of a migration, which may change every row of a large store. */
  private static final int MIGRATION_SECONDS = 3_600;

  private static final String LOCK_LIMIT = "-c lock_timeout=5s";

  /** Ends the transaction of a frozen peer, so that others can take over its jobs. */
  private static final String OPTIONS =
      LOCK_LIMIT + " -c statement_timeout=14s -c idle_in_transaction_session_timeout=5s";

  private Postgres() {}

  static PGSimpleDataSource source(DatabaseConfig config) {
    PGSimpleDataSource source = new PGSimpleDataSource();
    try {
      source.setURL(config.url());
    } catch (IllegalArgumentException wrong) {
      throw new StoreException(
          "grapevine.storage.url is not the address of a PostgreSQL database, such as"
              + " jdbc:postgresql://host:5432/grapevine",
          wrong);
    }
    if (config.user() != null) {
      source.setUser(config.user());
    }
    if (config.password() != null) {
      source.setPassword(config.password());
    }
    if (source.getCurrentSchema() == null) {
      source.setCurrentSchema(Database.SCHEMA);
    }
    source.setApplicationName("grapevine");
    source.setConnectTimeout(CONNECT_SECONDS);
    source.setLoginTimeout(CONNECT_SECONDS);
    source.setSocketTimeout(ANSWER_SECONDS);
    source.setTcpKeepAlive(true);
    source.setOptions(OPTIONS);
    return source;
  }

  /**
   * Returns a data source for migrations. It has no timeouts for statements or idle transactions,
   * because migrations are slow and Flyway keeps a second connection waiting in a transaction.
   */
  static DataSource migrating(DatabaseConfig config) {
    PGSimpleDataSource source = source(config);
    source.setSocketTimeout(MIGRATION_SECONDS);
    source.setOptions(LOCK_LIMIT);
    // Strip the default properties from the URL. Flyway would take half a second to scan them all
    // for a password.
    String url = source.getUrl();
    for (PGProperty property : PGProperty.values()) {
      url = url.replace("&" + property.getName() + "=" + property.getDefaultValue() + "&", "&");
    }
    DriverManagerDataSource brief = new DriverManagerDataSource(url);
    brief.setUsername(source.getUser());
    brief.setPassword(source.getPassword());
    return brief;
  }

  /** Servers and database for an operator, without user and password. */
  static String name(PGSimpleDataSource source) {
    String[] hosts = source.getServerNames();
    int[] ports = Arrays.copyOf(source.getPortNumbers(), hosts.length);
    StringJoiner servers = new StringJoiner(",");
    for (int i = 0; i < hosts.length; i++) {
      // The driver uses 0 for the default port.
      servers.add(hosts[i] + ":" + (ports[i] == 0 ? DEFAULT_PORT : ports[i]));
    }
    return servers + "/" + source.getDatabaseName();
  }
}
