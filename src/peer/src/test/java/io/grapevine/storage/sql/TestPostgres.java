package io.grapevine.storage.sql;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.atomic.AtomicInteger;
import org.postgresql.ds.PGSimpleDataSource;

/** One PostgreSQL server for all tests of this JVM; each test gets a database of its own. */
public final class TestPostgres {
  /** Begins a transaction with the settings of the writer. */
  public static final String BEGIN_AS_WRITER =
      "BEGIN; " + Postgres.BEGIN.replace(":lock_timeout", "'5s'");

  private static final AtomicInteger DATABASES = new AtomicInteger();

  private TestPostgres() {}

  /** The address of a new, empty database; skips the test where there can be no server. */
  public static String freshUrl() {
    PostgresServer server = server();
    String name = "test" + DATABASES.incrementAndGet();
    // This loads the driver. DriverManager looks for drivers only once, in whichever test is first.
    PGSimpleDataSource source = new PGSimpleDataSource();
    source.setUrl(server.url("postgres"));
    try (Connection connection = source.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute("CREATE DATABASE " + name);
    } catch (SQLException failed) {
      throw new IllegalStateException("the PostgreSQL for tests does not work", failed);
    }
    return server.url(name);
  }

  /** Ends the connections to a database on which {@link Notifications} listen. */
  public static void disconnectListeners(String url) {
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement()) {
      statement.execute(
          "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname ="
              + " current_database() AND query IN ('LISTEN grapevine', 'SELECT 1')");
    } catch (SQLException failed) {
      throw new IllegalStateException("the PostgreSQL for tests does not work", failed);
    }
  }

  /** The server; skips the test where there can be none. */
  static PostgresServer server() {
    PostgresServer.assumeAvailable();
    return Holder.SERVER;
  }

  /** Started when it is first needed; stopped with the JVM. */
  private static final class Holder {
    static final PostgresServer SERVER = start();

    private static PostgresServer start() {
      PostgresServer server = PostgresServer.start();
      Runtime.getRuntime().addShutdownHook(new Thread(server::close));
      return server;
    }
  }
}
