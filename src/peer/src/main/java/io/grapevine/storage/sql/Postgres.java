package io.grapevine.storage.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import java.net.URLDecoder;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.postgresql.PGConnection;
import org.postgresql.PGProperty;
import org.postgresql.ds.PGSimpleDataSource;
import org.postgresql.util.PSQLException;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/**
 * Connections to a PostgreSQL server. Every wait has a timeout, which the URL can change. Nothing
 * relies on a start-up parameter or on the state of a session, so a pooler may stand in between.
 */
final class Postgres {
  static final String URL = "jdbc:postgresql:";
  private static final int DEFAULT_PORT = 5432;
  private static final int CONNECT_SECONDS = 5;
  private static final int LOGIN_SECONDS = 30;
  private static final int ANSWER_SECONDS = 15;

  /** Longest answer to a statement of a migration, which may change every row of a large store. */
  private static final int MIGRATION_SECONDS = 3_600;

  /**
   * The first statement of each transaction of the writer. Its settings end with the transaction,
   * because a pooler keeps no state of a session.
   *
   * <p>The timeouts end the transaction of a frozen peer, so that others can take over its jobs. A
   * queue's tables go from empty to large within seconds, so a plan that scans a table because it
   * was empty must never be made. A bitmap scan is no better, because it reads all matching rows
   * before a LIMIT applies.
   */
  static final String BEGIN =
      "SELECT set_config('lock_timeout', :lock_timeout, true), set_config('statement_timeout',"
          + " '14s', true), set_config('idle_in_transaction_session_timeout', '5s', true),"
          + " set_config('enable_seqscan', 'off', true), set_config('enable_bitmapscan', 'off',"
          + " true), set_config('jit', 'off', true)";

  private static final Pattern SCHEMA_NAME = Pattern.compile("[a-z_][a-z0-9_]{0,62}");

  /** A URL without its parameters. It has no room for a misplaced password. */
  private static final Pattern ADDRESS =
      Pattern.compile(URL + "(//(([\\w.-]+|\\[[\\w:.%]+])(:\\d+)?,?)*+/)?[^/:;=&@\\s]*");

  private Postgres() {}

  /** The driver logs a URL that it cannot read, so it never sees the parameters as a text. */
  private static PGSimpleDataSource parse(DatabaseConfig config) {
    PGSimpleDataSource source = new PGSimpleDataSource();
    String[] parts = config.url().split("\\?", 2);
    try {
      if (!ADDRESS.matcher(parts[0]).matches()) {
        throw new IllegalArgumentException();
      }
      source.setURL(parts[0]);
      source.setConnectTimeout(CONNECT_SECONDS);
      source.setLoginTimeout(LOGIN_SECONDS);
      source.setSslResponseTimeout(LOGIN_SECONDS * 1_000);
      source.setSocketTimeout(ANSWER_SECONDS);
      for (String parameter : (parts.length == 1 ? "" : parts[1]).split("&", -1)) {
        String[] pair = parameter.split("=", 2);
        PGProperty property = PGProperty.forName(pair[0]);
        String value = pair.length == 1 ? "" : URLDecoder.decode(pair[1], UTF_8);
        // After a wrong separator the password is part of another value, which errors quote.
        if (property != PGProperty.PASSWORD && value.contains("password=")) {
          throw new IllegalArgumentException();
        }
        if (property != null) {
          source.setProperty(property, value);
        }
      }
    } catch (IllegalArgumentException _) {
      throw new StoreException(
          "grapevine.storage.url is not the address of a PostgreSQL database, such as"
              + " jdbc:postgresql://host:5432/grapevine");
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
    source.setTcpKeepAlive(true);
    // An error would otherwise quote the row, with its payload and the tokens of its awards.
    source.setLogServerErrorDetail(false);

    return source;
  }

  /** Keeps the pool of readers from changing the login timeout of a source, or waiting for it. */
  static DataSource keepingLoginTimeout(DataSource server) {
    return new DelegatingDataSource(server) {
      // The pool would replace the timeout of the URL by its own, for the writer too.
      @Override
      public void setLoginTimeout(int seconds) {}

      // When the pool closes, it waits so many seconds for its own threads.
      @Override
      public int getLoginTimeout() {
        return 1;
      }
    };
  }

  /**
   * Gives the connections of an application's pool the settings on which the store relies. The pool
   * resets them.
   */
  static DataSource borrowing(DataSource pool) {
    return new DelegatingDataSource(pool) {
      @Override
      public Connection getConnection() throws SQLException {
        Connection connection = super.getConnection();
        try {
          connection.setAutoCommit(true);
          connection.setNetworkTimeout(Runnable::run, ANSWER_SECONDS * 1_000);
          if (connection.getTransactionIsolation() != Connection.TRANSACTION_READ_COMMITTED) {
            connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
          }
          return connection;
        } catch (SQLException broken) {
          connection.close();
          throw broken;
        }
      }
    };
  }

  /**
   * Applies the migrations of a module, on a connection that waits long for an answer.
   *
   * @throws StoreException if that fails; says what to do
   */
  static void migrate(
      DataSource source, SqlParser parser, String name, String module, ClassLoader loader) {
    try (Connection connection = source.getConnection()) {
      connection.setNetworkTimeout(Runnable::run, MIGRATION_SECONDS * 1_000);
      connection.setAutoCommit(false);
      new Migrations(parser, name).apply(connection, module, loader);
      connection.commit();
    } catch (SQLException failed) {
      throw cannotOpen(name, failed);
    }
  }

  /**
   * Checks that the database can be a store, and returns whether a pooler stands in front of it.
   * That shows itself by making up the process id which it gives at the login.
   *
   * @throws StoreException if it cannot be used; says what to do
   */
  static boolean examine(DataSource source, String name, String schema) {
    String question =
        """
        SELECT pg_backend_pid() AS backend_pid, current_user AS user_name,
          current_setting('server_encoding') AS server_encoding,
          (SELECT has_schema_privilege(oid, 'USAGE') FROM pg_namespace WHERE nspname = '%s')
            IS FALSE AS is_denied
        """
            .formatted(schema);
    try (Connection connection = source.getConnection();
        Statement query = connection.createStatement();
        ResultSet row = query.executeQuery(question)) {
      row.next();
      if (!row.getString("server_encoding").equals("UTF8")) {
        throw new StoreException(
            "The store %s has the encoding %s, which cannot hold every text. Use a database that was created with ENCODING 'UTF8'."
                .formatted(name, row.getString("server_encoding")));
      }
      if (row.getBoolean("is_denied")) {
        throw new SQLException(
            "permission denied to %s for schema %s".formatted(row.getString("user_name"), schema),
            "42501");
      }
      return row.getInt("backend_pid") != connection.unwrap(PGConnection.class).getBackendPID();
    } catch (SQLException failed) {
      throw cannotOpen(name, failed);
    }
  }

  static StoreException cannotOpen(String name, SQLException failure) {
    String advice =
        switch (state(failure)) {
          case "28P01", "08004" -> "Check grapevine.storage.user and grapevine.storage.password.";
          case "28000" ->
              "Check grapevine.storage.user, and that the server's pg_hba.conf admits it from"
                  + " here.";
          case "3D000" -> "Create that database, or name another one in grapevine.storage.url.";
          case "42501" ->
              "Grant the user CONNECT and CREATE on the database, or make it the owner of the"
                  + " schema that grapevine.storage.schema names, and of its tables.";
          case "25006" -> "Name the primary server in grapevine.storage.url, and not a standby.";
          case "53300" ->
              "Raise max_connections, or use a pooler. Each peer needs up to six connections.";
          case "55P03" ->
              "A long transaction keeps a migration from its table. End it, or wait for it.";
          case "08P01" ->
              "This is usually the answer of a pooler. Check that it knows the database, that its"
                  + " pool_mode is session or transaction, and that the URL has no parameter named"
                  + " options.";
          default -> "Check that the server runs, and check grapevine.storage.url.";
        };
    return new StoreException(
        "The store %s cannot be opened: %s %s"
            .formatted(name, StoreException.reason(failure), advice),
        failure);
  }

  /**
   * The SQLSTATE of a failure. PgBouncer reports all as 08P01, and keeps only the server's words.
   */
  private static String state(SQLException failure) {
    if (!"08P01".equals(failure.getSQLState())) {
      return String.valueOf(failure.getSQLState());
    }
    return switch (StoreException.reason(failure)) {
      case String it when it.contains("authentication failed") -> "28P01";
      case String it when it.contains("permission denied") -> "42501";
      case String it when it.matches(".*database \".*\" does not exist.*") -> "3D000";
      default -> "08P01";
    };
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

  /** Whether a wait for a lock was for a row. Only then does the server say where it happened. */
  static boolean isAboutRow(SQLException failure) {
    return requireNonNullElse(failure.getNextException(), failure) instanceof PSQLException error
        && error.getServerErrorMessage() != null
        && error.getServerErrorMessage().getWhere() != null;
  }
}
