package io.grapevine.storage.sql;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.postgresql.PGConnection;
import org.postgresql.ds.PGSimpleDataSource;
import org.postgresql.util.PSQLException;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/**
 * Creates connections to a PostgreSQL server. All waits have timeouts, which URL parameters can
 * override. No startup parameters or session state are used, so connection poolers are supported.
 */
final class Postgres {
  private static final int DEFAULT_PORT = 5432;
  private static final int CONNECT_SECONDS = 5;
  private static final int LOGIN_SECONDS = 30;
  private static final int SOCKET_TIMEOUT_SECONDS = 15;

  /**
   * The network timeout for a migration statement, which may rewrite every row of a large store.
   */
  private static final int MIGRATION_SECONDS = 3_600;

  /**
   * The first statements of each writer transaction. The settings are transaction-local, because a
   * pooler does not preserve session state.
   *
   * <p>The store's locks need READ COMMITTED, so that a statement sees what the previous holder of
   * a lock has committed. An asynchronous commit could lose an accepted job in a crash. The other
   * values of {@code synchronous_commit} all flush to disk, so the operator's choice is kept.
   *
   * <p>The timeouts abort a frozen peer's transaction, so that other peers can take over its jobs.
   * Sequential scans are disabled because queue tables can grow from empty to large within seconds,
   * which would make a cached plan very slow. Bitmap scans are disabled because they read all
   * matching rows before a LIMIT applies.
   */
  static final String BEGIN =
      """
      SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
      SELECT set_config('synchronous_commit',
          coalesce(nullif(current_setting('synchronous_commit'), 'off'), 'on'), true),
        set_config('lock_timeout', :lock_timeout, true),
        set_config('statement_timeout', '14s', true),
        set_config('idle_in_transaction_session_timeout', '5s', true),
        set_config('enable_seqscan', 'off', true), set_config('enable_bitmapscan', 'off', true),
        set_config('jit', 'off', true)\
      """;

  /**
   * Matches the SQLSTATEs of a refused connection that waiting does not fix: a wrong login or
   * database, a missing privilege, or an invalid option.
   */
  private static final String WRONG_SETTINGS = "08004|(22|28|3D|42)...";

  private static final Pattern SCHEMA_NAME = Pattern.compile("[a-z_][a-z0-9_]{0,62}");

  private Postgres() {}

  private static PGSimpleDataSource parse(DatabaseConfig config) {
    PGSimpleDataSource source = new PGSimpleDataSource();
    source.setConnectTimeout(CONNECT_SECONDS);
    source.setLoginTimeout(LOGIN_SECONDS);
    source.setSslResponseTimeout(LOGIN_SECONDS * 1_000);
    source.setSocketTimeout(SOCKET_TIMEOUT_SECONDS);
    source.setApplicationName("grapevine");
    source.setTcpKeepAlive(true);
    PostgresUrl.apply(config.url(), source);
    return source;
  }

  /** Returns the validated name of the store's schema. */
  static String schema(DatabaseConfig config) {
    String name =
        config.schema() != null
            ? config.schema()
            : requireNonNullElse(parse(config).getCurrentSchema(), Database.SCHEMA);
    if (!SCHEMA_NAME.matcher(name).matches()) {
      throw new StoreException(
          "'%s' is not a valid schema name. Set grapevine.storage.schema to a name of lower-case letters, digits and underscores."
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
    // Error messages would otherwise include the row's data, such as the payload and award tokens.
    source.setLogServerErrorDetail(false);

    return source;
  }

  /**
   * Wraps a data source so that the reader pool can neither change the login timeout nor use it as
   * a shutdown timeout.
   */
  static DataSource keepingLoginTimeout(DataSource server) {
    return new DelegatingDataSource(server) {
      // The pool would override the URL's timeout with its own, which would also affect the writer.
      @Override
      public void setLoginTimeout(int seconds) {}

      // On shutdown, the pool uses this value as the timeout in seconds for its threads to
      // terminate.
      @Override
      public int getLoginTimeout() {
        return 1;
      }
    };
  }

  /**
   * Wraps an application's pool so that borrowed connections have the settings that the store
   * relies on. The pool resets them when a connection is returned.
   */
  static DataSource borrowing(DataSource pool) {
    return new DelegatingDataSource(pool) {
      @Override
      public Connection getConnection() throws SQLException {
        Connection connection = super.getConnection();
        try {
          connection.setAutoCommit(true);
          connection.setNetworkTimeout(Runnable::run, SOCKET_TIMEOUT_SECONDS * 1_000);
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
   * Applies a module's migrations, on a connection with a long network timeout.
   *
   * @throws StoreException on failure, with a message that suggests a fix
   */
  static void migrate(
      DataSource source, SqlParser parser, String name, String module, ClassLoader loader) {
    try (Connection connection = connect(source, name)) {
      connection.setNetworkTimeout(Runnable::run, MIGRATION_SECONDS * 1_000);
      connection.setAutoCommit(false);
      new Migrations(parser, name).apply(connection, module, loader);
      connection.commit();
    } catch (SQLException failed) {
      throw cannotOpen(name, failed);
    }
  }

  /**
   * Checks that the database is usable as a store, and returns whether it is behind a connection
   * pooler. Behind a pooler, the process id reported at login differs from the real backend's.
   *
   * @throws StoreException if the database is unusable, with a message that suggests a fix
   */
  static boolean checkAndDetectPooler(DataSource source, String name, String schema) {
    String sql =
        """
        SELECT pg_backend_pid() AS backend_pid, current_user AS user_name,
          current_setting('server_encoding') AS server_encoding,
          (SELECT has_schema_privilege(oid, 'USAGE') FROM pg_namespace WHERE nspname = '%s')
            IS FALSE AS is_denied
        """
            .formatted(schema);
    try (Connection connection = connect(source, name);
        Statement query = connection.createStatement();
        ResultSet row = query.executeQuery(sql)) {
      row.next();
      if (!row.getString("server_encoding").equals("UTF8")) {
        throw new StoreException(
            "The store %s uses the %s encoding, which cannot represent all Unicode characters. Use a database that was created with ENCODING 'UTF8'."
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

  /** Connects at startup, where every failure is an outage unless the settings are wrong. */
  private static Connection connect(DataSource source, String name) {
    try {
      return source.getConnection();
    } catch (SQLException failed) {
      StoreException refusal = cannotOpen(name, failed);
      throw state(failed).matches(WRONG_SETTINGS)
          ? refusal
          : new StoreException(requireNonNull(refusal.getMessage()), asOutage(failed));
    }
  }

  /**
   * Gives a failure the SQLSTATE of a broken connection. Proxies such as Neon's report their
   * outages as XX000, which from the server itself would be the failure of one statement.
   */
  static SQLException asOutage(SQLException failure) {
    return new SQLException(failure.getMessage(), "08006", failure);
  }

  static StoreException cannotOpen(String name, SQLException failure) {
    String advice =
        switch (state(failure)) {
          case "28P01", "08004" ->
              "Check grapevine.storage.user and grapevine.storage.password, or those in the URL.";
          case "28000" ->
              "Check grapevine.storage.user, and that the server's pg_hba.conf allows that user to"
                  + " connect from this machine.";
          case "3D000" -> "Create that database, or specify another one in grapevine.storage.url.";
          case "42501" ->
              "Grant the user CONNECT and CREATE on the database, or make it the owner of the"
                  + " schema (grapevine.storage.schema) and its tables.";
          case "25006" -> "Point grapevine.storage.url at the primary server, not at a standby.";
          case "53300" ->
              "Raise max_connections, or use a pooler. Each peer needs up to six connections.";
          case "55P03" ->
              "A long-running transaction is blocking a migration. Terminate that transaction, or"
                  + " wait for it to finish.";
          case "42704" -> "Remove the parameter named options from grapevine.storage.url.";
          case "08P01" ->
              "This error usually comes from a connection pooler. Check that it is configured for"
                  + " this database, and that its pool_mode is session or transaction.";
          default -> "Check that the server is running, and check grapevine.storage.url.";
        };
    return new StoreException(
        "The store %s cannot be opened: %s %s"
            .formatted(name, StoreException.reason(failure), advice),
        failure);
  }

  /**
   * Returns the SQLSTATE of a failure. PgBouncer reports every error as 08P01, Neon's proxy as
   * XX000, and the driver reports the lack of a primary as 08001. In those cases the state is
   * inferred from the message.
   */
  private static String state(SQLException failure) {
    String state = String.valueOf(failure.getSQLState());
    if (!state.matches("08P01|XX000|08001")) {
      return state;
    }
    return switch (StoreException.reason(failure)) {
      case String it when it.contains("targetServerType") -> "25006";
      case String it when it.contains("authentication failed") -> "28P01";
      case String it when it.contains("permission denied") -> "42501";
      case String it when it.contains("unsupported startup parameter") -> "42704";
      case String it when it.matches(".*(database \".*\" does not exist|no such database).*") ->
          "3D000";
      default -> state;
    };
  }

  /** Returns the hosts and the database name for use in messages, without credentials. */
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

  /**
   * Returns whether a lock timeout was for a row lock. Only in that case does the server's error
   * have a context ("where") field.
   */
  static boolean isAboutRow(SQLException failure) {
    return requireNonNullElse(failure.getNextException(), failure) instanceof PSQLException error
        && error.getServerErrorMessage() != null
        && error.getServerErrorMessage().getWhere() != null;
  }
}
