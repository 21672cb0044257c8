package io.grapevine.storage.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.assertj.core.util.Throwables;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
class PostgresDatabaseTest extends DatabaseContract {
  @Override
  String url() {
    return TestPostgres.freshUrl();
  }

  @Test
  void storesInDifferentSchemasShareNoRows() {
    String url = url();
    try (Database plain = Database.open(DatabaseConfig.of(url));
        Database named =
            Database.open(DatabaseConfig.of(url + "&currentSchema=of_url").inSchema("user"));
        Database ofUrl = Database.open(DatabaseConfig.of(url + "&currentSchema=of_url"))) {
      Map<String, Database> stores = Map.of(Database.SCHEMA, plain, "user", named, "of_url", ofUrl);
      stores.forEach(
          (schema, store) ->
              store
                  .writer()
                  .submit(
                      rows ->
                          rows.add(
                              TestSql.of(
                                  rows, "INSERT INTO store_facts VALUES ('mine', ?)", schema)))
                  .join());

      stores.forEach(
          (schema, store) -> {
            String query = "SELECT value FROM %sstore_facts WHERE name = 'mine'";
            assertThat(texts(store, query.formatted(""))).containsExactly(schema);
            assertThat(texts(plain, query.formatted('"' + schema + "\"."))).containsExactly(schema);
          });
      assertThat(texts(ofUrl, "SHOW search_path"))
          .as("state of the session")
          .noneMatch(path -> path.contains("of_url"));
    }
  }

  @Test
  void storeOfTheFirstSchemaKeepsItsUsedFileAndLosesItsUnusedOne() throws SQLException {
    String url = url();
    String all =
        new Migrations(new SqlParser(Dialect.POSTGRESQL, Database.SCHEMA), "old")
            .script(List.of(Migrations.CORE), getClass().getClassLoader());
    String first = all.substring(0, all.indexOf('\n', all.indexOf("VALUES ('storage', 1,")));
    try (Connection old = DriverManager.getConnection(url);
        Statement statement = old.createStatement()) {
      statement.execute(
          first
              + """
              INSERT INTO blobs VALUES (sha256('a'), sha256('a'), 1, 1, 0, 0), (sha256('bb'), sha256('bb'), 2, 1, 0, 0);
              INSERT INTO file_uses VALUES ('0123456789abcdef', sha256('a'), 'RESULT', 'ada', 1, '', 1);
              COMMIT
              """);
    }

    try (Database migrated = Database.open(DatabaseConfig.of(url))) {
      migrated.blobs().deleteUnused(() -> true);

      assertThat(texts(migrated, "SELECT size FROM blobs")).containsExactly("1");
      assertThat(texts(migrated, "SELECT client FROM file_uses WHERE review_at = 0"))
          .containsExactly("ada");
    }
  }

  private static List<String> texts(Database store, String query) {
    return TestSql.reads(store)
        .sql(query)
        .query((row, _) -> String.valueOf(row.getString(1)))
        .list();
  }

  @Test
  void batchSaysWhichRowsWereInsertedAlthoughTheUrlAsksForRewriting() {
    try (Database store = Database.open(DatabaseConfig.of(url() + "&reWriteBatchedInserts=true"))) {
      Sql insert =
          store
              .sql("INSERT INTO ${schema}.store_facts VALUES (:name, '') ON CONFLICT DO NOTHING")
              .with("name", "twice");
      Write write =
          rows -> {
            rows.addRequired(insert, () -> new IllegalStateException("first"));
            rows.addRequired(insert, () -> new IllegalStateException("second"));
          };

      assertThatThrownBy(store.writer().submit(write)::join).hasRootCauseMessage("second");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "default_transaction_isolation, repeatable read, transaction_isolation, read committed",
    "default_transaction_isolation, serializable, transaction_isolation, read committed",
    "synchronous_commit, off, synchronous_commit, on",
    "synchronous_commit, remote_apply, synchronous_commit, remote_apply"
  })
  void writerIsDurableAndAtReadCommittedWhateverTheDefaultsOfTheDatabase(
      String name, String value, String setting, String expected) throws SQLException {
    String url = url();
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement()) {
      statement.execute(
          "ALTER DATABASE %s SET %s = '%s'".formatted(connection.getCatalog(), name, value));
    }
    try (Database store = Database.open(DatabaseConfig.of(url))) {
      Sql query = store.sql("SELECT current_setting(:name)").with("name", setting);

      // From the sixth execution on, the driver uses a server-side prepared statement.
      for (int i = 0; i < 7; i++) {
        List<String> seen = store.call(rows -> rows.query(query, (row, _) -> row.getString(1)));
        assertThat(seen).containsExactly(expected);
      }
    }
  }

  @Test
  void refusalOfAProxyIsAnOutageThatTheWriterRetries() throws IOException {
    AtomicInteger refusals = new AtomicInteger(Integer.MAX_VALUE);
    try (var proxy = new RefusingProxy("XX000", "Could not connect to compute node");
        Database store =
            Database.open(
                DatabaseConfig.of(url()),
                real ->
                    () ->
                        refusals.getAndDecrement() > 0
                            ? DriverManager.getConnection(proxy.url())
                            : real.connect())) {
      GroupWriter writer = store.writer();

      assertThatThrownBy(writer.submit(_ -> {})::join)
          .hasMessageContainingAll("unreachable or failing", "compute node");
      assertThat(writer.health().works()).isFalse();
      assertThat(refusals).hasValueLessThan(Integer.MAX_VALUE - 1);

      refusals.set(0);
      writer.submit(_ -> {}).join();
      assertThat(writer.health().works()).isTrue();
    }
  }

  @Test
  void writeIsRepeatedIfAnInternalErrorEndsItsSession() {
    AtomicInteger runs = new AtomicInteger();
    try (Database store = Database.open(DatabaseConfig.of(url()))) {
      Write write =
          rows -> {
            if (runs.incrementAndGet() == 1) {
              rows.connection().close();
              throw new SQLException("the proxy has lost its server", "XX000");
            }
          };

      store.writer().submit(write).join();

      assertThat(runs).hasValue(2);
    }
  }

  @Test
  void schemaWithAnUnusualNameIsRefused() {
    assertThatThrownBy(() -> Database.open(DatabaseConfig.of(url()).inSchema("a\"; DROP")))
        .isInstanceOf(StoreException.class)
        .hasMessageContaining("grapevine.storage.schema");
  }

  @Test
  void refusedWriteDoesNotRevealItsValues() {
    try (Database store = Database.open(DatabaseConfig.of(url()))) {
      Write write =
          rows ->
              rows.add(TestSql.of(rows, "INSERT INTO store_facts VALUES (?, NULL)", "the token"));

      assertThatThrownBy(store.writer().submit(write)::join)
          .hasCauseInstanceOf(StoreException.class)
          .satisfies(
              failure ->
                  assertThat(Throwables.getStackTrace(failure))
                      .contains("not-null")
                      .doesNotContain("the token"));
    }
  }

  @Test
  void lockedRowFailsOnlyItsOwnWrite() throws SQLException {
    String url = url();
    try (Database store = Database.open(DatabaseConfig.of(url));
        Connection operator = DriverManager.getConnection(url);
        Statement statement = operator.createStatement()) {
      statement.execute("INSERT INTO grapevine.store_facts VALUES ('locked', ''), ('free', '')");
      statement.execute(
          "BEGIN; SELECT FROM grapevine.store_facts WHERE name = 'locked' FOR UPDATE");
      String update = "UPDATE store_facts SET value = 'new' WHERE name = ?";
      GroupWriter writer = store.writer();

      // Writes that are submitted during a commit form the next group.
      List<CompletableFuture<Void>> group =
          writer
              .call(
                  _ ->
                      List.of(
                          writer.submit(rows -> rows.add(TestSql.of(rows, update, "free"))),
                          writer.submit(rows -> rows.add(TestSql.of(rows, update, "locked")))))
              .join();

      assertThatThrownBy(group.getLast()::join).hasMessageContaining("is locked");
      assertThat(group.getFirst()).isCompleted();
      assertThat(writer.health().works()).isTrue();
    }
  }

  @Test
  void clockIsThatOfTheServer() throws SQLException {
    String url = url();
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement()) {
      statement.execute(
          """
          CREATE SCHEMA ahead;
          CREATE FUNCTION ahead.clock_timestamp() RETURNS timestamptz LANGUAGE sql
            AS $$ SELECT pg_catalog.clock_timestamp() + interval '8 hours' $$
          """);
    }
    String ahead = url + "&options=-c%20search_path=ahead,pg_catalog";
    try (Database store = Database.open(DatabaseConfig.of(ahead))) {
      Instant first = store.clock().instant();

      assertThat(first)
          .isCloseTo(Instant.now().plus(Duration.ofHours(8)), within(1, ChronoUnit.MINUTES));
      await().until(() -> store.clock().instant().isAfter(first));
    }
  }

  @Test
  void migrationOfALargeStoreMayLastLongButNotStandIdle() throws SQLException {
    String url = url();
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement()) {
      statement.execute(
          """
          CREATE SCHEMA other;
          CREATE FUNCTION other.check_limits() RETURNS event_trigger LANGUAGE plpgsql AS $$
          BEGIN
            IF current_setting('statement_timeout') <> '0'
                OR current_setting('idle_in_transaction_session_timeout') = '0' THEN
              RAISE EXCEPTION 'the server would end a long migration, or wait for a frozen peer';
            END IF;
          END $$;
          CREATE EVENT TRIGGER check_limits ON ddl_command_end
              EXECUTE FUNCTION other.check_limits()
          """);
    }

    Database.open(DatabaseConfig.of(url)).close();
  }

  @Test
  void migrationsOfConcurrentStartsAllSucceed() throws Exception {
    DatabaseConfig config = DatabaseConfig.of(url());
    CyclicBarrier together = new CyclicBarrier(4);
    Callable<Integer> start =
        () -> {
          together.await();
          try (Database opened = Database.open(config)) {
            opened.migrate("sample");
            return TestSql.reads(opened).sql("SELECT text FROM notes").query().listOfRows().size();
          }
        };

    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var started : threads.invokeAll(Collections.nCopies(4, start))) {
        assertThat(started.get()).isZero();
      }
    }
  }
}
