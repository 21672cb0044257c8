package io.grapevine.storage.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import org.assertj.core.util.Throwables;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What an operator reads when the database in the settings is not to be had. */
@Tag("slow")
class PostgresStartFailureTest {
  private static final String ADVICE =
      " Check that the server is running, and check grapevine.storage.url.";

  private final PostgresServer server = TestPostgres.server();

  @Test
  void wrongPasswordIsReportedWithTheUser() {
    assertRefused(
        server.strangersUrl("postgres"),
        "The store 127.0.0.1:%d/postgres cannot be opened: FATAL: password authentication failed"
            + " for user \"stranger\". Check grapevine.storage.user and"
            + " grapevine.storage.password, or those in the URL.");
  }

  @Test
  void missingDatabaseIsNamed() {
    assertRefused(
        server.url("nowhere"),
        "The store 127.0.0.1:%d/nowhere cannot be opened: FATAL: database \"nowhere\" does not"
            + " exist. Create that database, or specify another one in grapevine.storage.url.");
  }

  @Test
  void unknownHostIsNamed() {
    assertRefused(
        "jdbc:postgresql://nowhere.invalid/grapevine",
        "The store nowhere.invalid:5432/grapevine cannot be opened: unknown host"
            + " nowhere.invalid."
            + ADVICE);
  }

  @Test
  void closedPortIsNamed() {
    assertRefused(
        "jdbc:postgresql://127.0.0.1:1/grapevine",
        "The store 127.0.0.1:1/grapevine cannot be opened: Connection refused." + ADVICE);
  }

  @Test
  void databaseThatIsNotUtf8IsRefused() throws SQLException {
    execute(
        server.url("postgres"),
        "CREATE DATABASE latin ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0");

    assertRefused(
        server.url("latin"),
        "The store 127.0.0.1:%d/latin uses the LATIN1 encoding, which cannot represent all Unicode"
            + " characters. Use a database that was created with ENCODING 'UTF8'.");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "jdbc:postgresql://ada:hush@127.0.0.1/db",
        "jdbc:postgresql://127.0.0.1:1/db;password=hush",
        "jdbc:postgresql://127.0.0.1:1/db?user=ada;password=hush",
        "jdbc:postgresql://127.0.0.1:1/db?password=hush%",
        "postgres://ada:hush%@127.0.0.1:1/db",
        "postgres://ada:12/hush@127.0.0.1:1/db",
        "postgres://ada:12?hush@127.0.0.1:1/db",
        "postgres://ada:hu@sh/@127.0.0.1:1/db",
        "postgres://ada:hush/db"
      })
  void misplacedPasswordIsInNoError(String url) {
    assertThatThrownBy(() -> Database.open(DatabaseConfig.of(url)).close())
        .hasMessageStartingWith("grapevine.storage.url is not a valid PostgreSQL URL")
        .hasMessageNotContaining("hush")
        .hasNoCause();
  }

  @Test
  void wrongPasswordInAUriIsInNoError() {
    String url = "postgres://stranger:hush@127.0.0.1:%d/postgres".formatted(server.port());

    assertThatThrownBy(() -> Database.open(DatabaseConfig.of(url)).close())
        .hasMessageContaining("password authentication failed for user \"stranger\"")
        .satisfies(failure -> assertThat(Throwables.getStackTrace(failure)).doesNotContain("hush"));
  }

  @ParameterizedTest
  @CsvSource({
    "no_create, SELECT 1, database",
    "no_usage, CREATE SCHEMA grapevine, schema grapevine"
  })
  void missingRightIsNamedAndNotWaitedFor(String user, String preparation, String denied)
      throws SQLException {
    String url = TestPostgres.freshUrl();
    execute(url, "CREATE USER " + user + "; " + preparation);

    assertThatThrownBy(() -> Database.open(DatabaseConfig.of(url, user, null)).close())
        .hasMessageContainingAll("permission denied", "for " + denied, "Grant the user")
        .isInstanceOfSatisfying(StoreException.class, it -> assertThat(it.isTransient()).isFalse());
  }

  @Test
  void ownerOfTheSchemaNeedsNoRightOnTheDatabase() throws SQLException {
    String url = TestPostgres.freshUrl();
    execute(url, "CREATE USER tenant; CREATE SCHEMA grapevine AUTHORIZATION tenant");

    Database.open(DatabaseConfig.of(url, "tenant", null)).close();
  }

  @ParameterizedTest
  @CsvSource({
    "SASL authentication failed, grapevine.storage.password",
    "permission denied for database \"jobs\", Grant the user",
    "database \"jobs\" does not exist, Create that database",
    "transaction blocks not allowed in statement pooling mode, pool_mode"
  })
  void refusalThroughPgBouncerGetsTheRemedyForItsCause(String words, String remedy) {
    var source = Postgres.source(DatabaseConfig.of(server.url("jobs")));

    assertThat(
            Postgres.cannotOpen(
                Postgres.name(source), new SQLException("FATAL: " + words, "08P01")))
        .hasMessageContainingAll(words, remedy);
  }

  @ParameterizedTest
  @CsvSource({
    "XX000, Could not connect to compute node, true",
    "XX000, Too many connections to this endpoint, true",
    "08P01, no more connections allowed (max_client_conn), true",
    "XX000, password authentication failed for user ada, false",
    "XX000, database \"jobs\" does not exist, false",
    "08P01, no such database: jobs, false",
    "08P01, unsupported startup parameter: options, false",
    "28P01, falsches Passwort, false",
    "42501, keine Berechtigung, false"
  })
  void refusedConnectionIsWaitedForUnlessTheSettingsAreWrong(
      String state, String words, boolean isWaitedFor) throws IOException {
    try (var proxy = new RefusingProxy(state, words)) {
      assertThatThrownBy(() -> Database.open(DatabaseConfig.of(proxy.url())).close())
          .hasMessageContaining(words)
          .isInstanceOfSatisfying(
              StoreException.class, it -> assertThat(it.isTransient()).isEqualTo(isWaitedFor));
    }
  }

  @Test
  void readOnlyServerIsWaitedForWithAdvice() {
    String url = TestPostgres.freshUrl() + "&options=-c%20default_transaction_read_only=on";

    assertThatThrownBy(() -> Database.open(DatabaseConfig.of(url)).close())
        .hasMessageContaining("at the primary server")
        .isInstanceOfSatisfying(StoreException.class, it -> assertThat(it.isTransient()).isTrue());
  }

  @Test
  void schemaWithCapitalsIsRefused() {
    assertRefused(
        server.url("postgres") + "&currentSchema=Jobs",
        "'Jobs' is not a valid schema name. Set grapevine.storage.schema to a name of"
            + " lower-case letters, digits and underscores.");
  }

  private static void execute(String url, String sql) throws SQLException {
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  private void assertRefused(String url, String sentence) {
    assertThatThrownBy(() -> Database.open(DatabaseConfig.of(url)).close())
        .isInstanceOf(StoreException.class)
        .hasMessage(sentence.replace("%d", String.valueOf(server.port())));
  }
}
