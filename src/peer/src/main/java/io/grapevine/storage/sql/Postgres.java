package io.grapevine.storage.sql;

import static java.util.Objects.requireNonNullElse;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import org.postgresql.ds.PGSimpleDataSource;

/** Connections to a PostgreSQL server. Every wait has a timeout. */
final class Postgres {
  static final String URL = "jdbc:postgresql:";
  private static final int DEFAULT_PORT = 5432;
  private static final int CONNECT_SECONDS = 3;
  private static final int ANSWER_SECONDS = 15;

  /** Longest answer to a statement of a migration, which may change every row of a large store. */
  private static final int MIGRATION_SECONDS = 3_600;

  /**
   * The first statement of each transaction of the writer. Its settings end with the transaction,
   * because a pooler keeps no state of a session.
   *
   * <p>The timeouts end the transaction of a frozen peer, so that others can take over its jobs. A
   * queue's tables go from empty to large within seconds, so a plan that scans a table because it
   * was empty must never be made.
   */
  static final String BEGIN =
      "SELECT set_config('lock_timeout', '5s', true), set_config('statement_timeout', '14s', true),"
          + " set_config('idle_in_transaction_session_timeout', '5s', true),"
          + " set_config('enable_seqscan', 'off', true), set_config('jit', 'off', true)";

  private static final Pattern SCHEMA_NAME = Pattern.compile("[a-z_][a-z0-9_]{0,62}");

  private Postgres() {}

  private static PGSimpleDataSource parse(DatabaseConfig config) {
    PGSimpleDataSource source = new PGSimpleDataSource();
    try {
      source.setURL(config.url());
    } catch (IllegalArgumentException wrong) {
      throw new StoreException(
          "grapevine.storage.url is not the address of a PostgreSQL database, such as"
              + " jdbc:postgresql://host:5432/grapevine",
          wrong);
    }
    return source;
  }

  /** The name of the schema that has the tables. */
  static String schema(DatabaseConfig config) {
    String name =
        config.schema() != null
            ? config.schema()
            : requireNonNullElse(parse(config).getCurrentSchema(), Database.SCHEMA);
    if (!SCHEMA_NAME.matcher(name).matches()) {
      throw new StoreException(
          "'%s' cannot be the name of the store's schema. Set grapevine.storage.schema to a name of lower-case letters, digits and underscores."
              .formatted(name));
    }
    return name;
  }

  static PGSimpleDataSource source(DatabaseConfig config) {
    PGSimpleDataSource source = parse(config);
    if (config.user() != null) {
      source.setUser(config.user());
    }
    if (config.password() != null) {
      source.setPassword(config.password());
    }
    source.setCurrentSchema(null);
    source.setApplicationName("grapevine");
    source.setConnectTimeout(CONNECT_SECONDS);
    source.setLoginTimeout(CONNECT_SECONDS);
    source.setSocketTimeout(ANSWER_SECONDS);
    source.setTcpKeepAlive(true);
    // An error would otherwise quote the row, with its payload and the tokens of its awards.
    source.setLogServerErrorDetail(false);

    return source;
  }

  /**
   * Applies the migrations of a module, on a connection that waits long for an answer.
   *
   * @throws StoreException if that fails; says what to do
   */
  static void migrate(DatabaseConfig config, String module, ClassLoader loader) {
    PGSimpleDataSource source = source(config);
    source.setPrepareThreshold(0);
    try (Connection connection = source.getConnection()) {
      connection.setNetworkTimeout(Runnable::run, MIGRATION_SECONDS * 1_000);
      connection.setAutoCommit(false);
      new Migrations(Dialect.POSTGRESQL, name(source), schema(config))
          .apply(connection, module, loader);
      connection.commit();
    } catch (SQLException failed) {
      throw cannotOpen(source, failed);
    }
  }

  private static StoreException cannotOpen(PGSimpleDataSource source, SQLException failure) {
    String advice =
        "Check that the server runs, and check grapevine.storage.url, grapevine.storage.user and"
            + " grapevine.storage.password.";
    return new StoreException(
        "The store %s cannot be opened: %s %s"
            .formatted(name(source), StoreException.reason(failure), advice),
        failure);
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
