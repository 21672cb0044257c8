package io.grapevine.storage.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import java.net.URLDecoder;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.postgresql.PGConnection;
import org.postgresql.PGProperty;
import org.postgresql.ds.PGSimpleDataSource;
import org.postgresql.util.PSQLException;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/**
 * Creates connections to a PostgreSQL server. All waits have timeouts, which URL parameters can
 * override. No startup parameters or session state are used, so connection poolers are supported.
 */
final class Postgres {
  static final String URL = "jdbc:postgresql:";
  private static final int DEFAULT_PORT = 5432;
  private static final int CONNECT_SECONDS = 5;
  private static final int LOGIN_SECONDS = 30;
  private static final int SOCKET_TIMEOUT_SECONDS = 15;

  /**
   * The network timeout for a migration statement, which may rewrite every row of a large store.
   */
  private static final int MIGRATION_SECONDS = 3_600;

  /**
   * The first statement of each writer transaction. The settings are transaction-local, because a
   * pooler does not preserve session state.
   *
   * <p>The timeouts abort a frozen peer's transaction, so that other peers can take over its jobs.
   * Sequential scans are disabled because queue tables can grow from empty to large within seconds,
   * which would make a cached plan very slow. Bitmap scans are disabled because they read all
   * matching rows before a LIMIT applies.
   */
  static final String BEGIN =
      "SELECT set_config('lock_timeout', :lock_timeout, true), set_config('statement_timeout',"
          + " '14s', true), set_config('idle_in_transaction_session_timeout', '5s', true),"
          + " set_config('enable_seqscan', 'off', true), set_config('enable_bitmapscan', 'off',"
          + " true), set_config('jit', 'off', true)";

  private static final Pattern SCHEMA_NAME = Pattern.compile("[a-z_][a-z0-9_]{0,62}");

  /**
   * Matches a JDBC URL without its parameters. The pattern rejects URLs with embedded credentials.
   */
  private static final Pattern ADDRESS =
      Pattern.compile(URL + "(//(([\\w.-]+|\\[[\\w:.%]+])(:\\d+)?,?)*+/)?[^/:;=&@\\s]*");

  /**
   * Matches libpq's connection URI (PostgreSQL manual, section 32.1.1.2). A slash or a question
   * mark in the password must be percent-encoded. Otherwise a part of the password would be taken
   * for the server's address, which messages show, so no {@code @} may follow that address.
   */
  private static final Pattern LIBPQ_URI =
      Pattern.compile(
          "postgres(?:ql)?://(?:(?<user>[^:/?]*)(?::(?<password>[^/?]*))?@)?"
              + "(?<hosts>[^/?@]+)(?:/(?<database>[^?@]*))?(?:\\?(?<parameters>[^@]*))?");

  /** The parameters that libpq and the JDBC driver name differently. */
  private static final Map<String, String> LIBPQ_NAMES =
      Map.of("channel_binding", "channelBinding", "connect_timeout", "connectTimeout");

  private Postgres() {}

  static boolean isUrl(String url) {
    return url.startsWith(URL) || url.startsWith("postgres://") || url.startsWith("postgresql://");
  }

  /** Converts a libpq URI, as hosting providers give it, to a JDBC URL. */
  private static String toJdbc(String url) {
    // A plus sign is a space only in a JDBC URL.
    Matcher uri = LIBPQ_URI.matcher(url.replace("+", "%2B"));
    if (!uri.matches()) {
      throw new IllegalArgumentException();
    }
    StringBuilder jdbc = new StringBuilder(URL + "//" + uri.group("hosts") + "/");
    jdbc.append(requireNonNullElse(uri.group("database"), "")).append('?');
    for (String name : List.of("user", "password")) {
      if (uri.group(name) != null) {
        jdbc.append(name).append('=').append(uri.group(name).replace("&", "%26")).append('&');
      }
    }
    return jdbc + requireNonNullElse(uri.group("parameters"), "");
  }

  /**
   * Parses the URL. The parameters are set individually, because the driver logs URLs that it
   * cannot parse, which could leak the password.
   */
  private static PGSimpleDataSource parse(DatabaseConfig config) {
    PGSimpleDataSource source = new PGSimpleDataSource();
    try {
      String url = config.url().startsWith(URL) ? config.url() : toJdbc(config.url());
      String[] parts = url.split("\\?", 2);
      if (!ADDRESS.matcher(parts[0]).matches()) {
        throw new IllegalArgumentException();
      }
      source.setURL(parts[0]);
      source.setConnectTimeout(CONNECT_SECONDS);
      source.setLoginTimeout(LOGIN_SECONDS);
      source.setSslResponseTimeout(LOGIN_SECONDS * 1_000);
      source.setSocketTimeout(SOCKET_TIMEOUT_SECONDS);
      for (String parameter : (parts.length == 1 ? "" : parts[1]).split("&", -1)) {
        String[] pair = parameter.split("=", 2);
        PGProperty property = PGProperty.forName(LIBPQ_NAMES.getOrDefault(pair[0], pair[0]));
        String value = pair.length == 1 ? "" : URLDecoder.decode(pair[1], UTF_8);
        // If the URL uses a wrong parameter separator, the password ends up in another parameter's
        // value, which error messages may quote.
        if (property != PGProperty.PASSWORD && value.contains("password=")) {
          throw new IllegalArgumentException();
        }
        if (isIneffectiveTlsParameter(pair[0], value)) {
          throw ineffectiveTls();
        }
        if (property != null) {
          source.setProperty(property, value);
        }
      }
    } catch (IllegalArgumentException _) {
      throw new StoreException(
          "grapevine.storage.url is not a valid PostgreSQL URL, such as"
              + " jdbc:postgresql://host:5432/grapevine or postgres://user:password@host/grapevine."
              + " Percent-encode special characters, such as %, / and @, in a password or a"
              + " parameter.");
    }
    // With sslmode=require, libpq checks the server against this file, but the driver does not.
    if (source.getSslRootCert() != null && !verifiesServer(source)) {
      throw ineffectiveTls();
    }
    return source;
  }

  private static boolean verifiesServer(PGSimpleDataSource source) {
    String mode = source.getSslMode();
    return mode == null ? source.getSsl() : mode.matches("(?i)verify-.*");
  }

  private static StoreException ineffectiveTls() {
    return new StoreException(
        "grapevine.storage.url has a TLS parameter that would have no effect in the JDBC driver."
            + " To verify the server, use sslmode=verify-full&sslrootcert=FILE. To encrypt without"
            + " verification, use sslmode=require alone.");
  }

  /** Other drivers have their own spellings, which this one would ignore or fail on forever. */
  private static boolean isIneffectiveTlsParameter(String name, String value) {
    return switch (name) {
      case "ssl" -> !value.matches("(?i)|true|false");
      case "sslmode" -> !value.matches("(?i)disable|allow|prefer|require|verify-(ca|full)");
      default -> name.matches("(?i)ssl.*") && PGProperty.forName(name) == null;
    };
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
    source.setApplicationName("grapevine");
    source.setTcpKeepAlive(true);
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
    try (Connection connection = source.getConnection();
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
          case "08P01" ->
              "This error usually comes from a connection pooler. Check that it is configured for"
                  + " this database, that its pool_mode is session or transaction, and that the URL"
                  + " has no parameter named options.";
          default -> "Check that the server is running, and check grapevine.storage.url.";
        };
    return new StoreException(
        "The store %s cannot be opened: %s %s"
            .formatted(name, StoreException.reason(failure), advice),
        failure);
  }

  /**
   * Returns the SQLSTATE of a failure. PgBouncer reports every error as 08P01, so in that case the
   * state is inferred from the message.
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
