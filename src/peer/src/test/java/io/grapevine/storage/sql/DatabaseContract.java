package io.grapevine.storage.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.schedule.Cron;
import io.grapevine.job.selection.Attributes;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.peers.SqlPeerNames;
import io.grapevine.storage.sql.UnreliableConnections.Fault;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What every database promises to those who write. */
abstract class DatabaseContract {
  private static final String INSERT =
      "INSERT INTO job_keys (name, fingerprint, job, client, submitted_at) VALUES (?, ?, ?, '', 0)";
  private static final String RENAME = "UPDATE job_keys SET name = ? WHERE name = ?";
  private static final String FIND = "SELECT name FROM job_keys WHERE name = ?";
  private static final String DELETE = "DELETE FROM job_keys WHERE name = ?";

  private final Database database = Database.open(DatabaseConfig.of(url()));

  /** The address of a database that is empty. */
  abstract String url();

  @AfterEach
  void close() {
    database.close();
  }

  @Test
  void storeOfADevelopmentBuildIsRefusedWithAdvice() {
    DatabaseConfig config = DatabaseConfig.of(url());
    try (Database database = Database.open(config)) {
      database
          .writer()
          .submit(
              rows -> rows.add(TestSql.of(rows, "UPDATE grapevine_migrations SET checksum = '1'")))
          .join();
    }

    assertThatThrownBy(() -> Database.open(config))
        .isInstanceOf(StoreException.class)
        .hasMessageContaining("development build")
        .hasMessageMatching(".*(Move the file away|a new or empty schema).*");
  }

  @Test
  void storeOfVersion7GetsASecondsFieldInItsCronExpressions() throws Exception {
    String longest = "0" + ",1".repeat(95) + " 3 * * 01";
    Map<String, String> converted =
        Map.of(
            "0 3 1 * MON",
            "0 0 3 1 * MON",
            " 0  3\t* *\r\n*/2 \n",
            "0 0  3\t* *\r\n*/2 \n",
            "0/5 3 L * ?",
            "0 0/5 3 L * ?",
            longest,
            "0 " + longest);
    List<String> kept = List.of("0\t0 3 1 * MON", " @daily ", "", "\\damaged");
    String url = url();
    try (Connection old = storeOfVersion(7, url);
        PreparedStatement insert =
            old.prepareStatement(
                "INSERT INTO schedules (name, client, origin, paused, next_run_at, planned_at,"
                    + " cron, zone, version, template, payload)"
                    + " VALUES (?, '', 'CLIENT', 0, 7, 0, ?, 'UTC', 1, '', ?)")) {
      for (String cron : Stream.concat(converted.keySet().stream(), kept.stream()).toList()) {
        insert.setString(1, cron);
        insert.setString(2, cron);
        insert.setBytes(3, new byte[1]);
        insert.executeUpdate();
      }
    }

    Map<String, String> expected = new HashMap<>(converted);
    kept.forEach(cron -> expected.put(cron, cron));
    try (Database migrated = Database.open(DatabaseConfig.of(url))) {
      assertThat(
              TestSql.reads(migrated)
                  .sql("SELECT name, cron FROM schedules WHERE next_run_at = 7")
                  .query((row, _) -> Map.entry(row.getString(1), row.getString(2)))
                  .list())
          .containsExactlyInAnyOrderElementsOf(expected.entrySet());
    }
    converted
        .values()
        .forEach(cron -> assertThatNoException().isThrownBy(() -> new Cron(cron, ZoneOffset.UTC)));
  }

  /** Applies only the migrations up to this version, and returns a connection to the tables. */
  Connection storeOfVersion(int version, String url) throws IOException, SQLException {
    Dialect dialect = url.startsWith("jdbc:sqlite:") ? Dialect.SQLITE : Dialect.POSTGRESQL;
    if (dialect == Dialect.SQLITE) {
      Files.createDirectories(Path.of(url.substring("jdbc:sqlite:".length())).getParent());
    }
    Connection old = DriverManager.getConnection(url);
    old.setAutoCommit(false);
    Migrations migrations =
        new Migrations(
            new SqlParser(dialect, dialect == Dialect.SQLITE ? "main" : Database.SCHEMA), "old");
    migrations.apply(
        old,
        Migrations.CORE,
        Migrations.scripts(Migrations.CORE, getClass().getClassLoader()).headMap(version, true));
    old.commit();
    old.setAutoCommit(true);
    if (dialect == Dialect.POSTGRESQL) {
      old.setSchema(Database.SCHEMA);
    }
    return old;
  }

  @Test
  void tablesOfAModuleAreCreatedOnceAndSurviveARestart() {
    DatabaseConfig config = DatabaseConfig.of(url());
    try (Database first = Database.open(config)) {
      first.migrate("sample");
      first
          .writer()
          .submit(rows -> rows.add(TestSql.of(rows, "INSERT INTO notes VALUES (?)", new byte[1])))
          .join();
    }

    try (Database second = Database.open(config)) {
      second.migrate("sample");
      assertThat(TestSql.reads(second).sql("SELECT text FROM notes").query().listOfRows())
          .hasSize(1);
    }
  }

  @Test
  void laterMigrationDoesNotKeepAnOlderVersionOut(@TempDir Path release) throws IOException {
    migrateSample(release, "ALTER TABLE notes ADD COLUMN author TEXT;");

    database.migrate("sample");

    assertThat(TestSql.reads(database).sql("SELECT author FROM notes").query().listOfRows())
        .isEmpty();
  }

  @Test
  void laterMigrationMayRefuseAnOlderVersion(@TempDir Path release) throws IOException {
    migrateSample(release, "-- oldest: 10\nDROP TABLE notes;");

    assertThatThrownBy(() -> database.migrate("sample"))
        .isInstanceOf(StoreException.class)
        .hasMessageContainingAll("newer version", "too old");
  }

  @Test
  void failedMigrationLeavesNothingBehind(@TempDir Path release) throws IOException {
    String sound = "CREATE TABLE authors (name TEXT);";
    assertThatThrownBy(() -> migrateSample(release, sound + "DROP TABLE missing;"))
        .isInstanceOf(StoreException.class)
        .hasMessageContaining("missing");

    migrateSample(release, sound);
    migrateSample(release, "-- A comment may change.\r\n" + sound);

    assertThat(TestSql.reads(database).sql("SELECT name FROM authors").query().listOfRows())
        .isEmpty();
  }

  /** Migrates as a later release would, which has one more script. */
  private void migrateSample(Path release, String script) throws IOException {
    Path folder = Files.createDirectories(release.resolve("io/grapevine/sample/migration"));
    Files.writeString(folder.resolve("V10__later.sql"), script);
    ClassLoader own = Thread.currentThread().getContextClassLoader();
    try (var later = new URLClassLoader(new URL[] {release.toUri().toURL()}, own)) {
      Thread.currentThread().setContextClassLoader(later);
      database.migrate("sample");
    } finally {
      Thread.currentThread().setContextClassLoader(own);
    }
  }

  @Test
  void storeWithForeignTablesIsRefused(@TempDir Path data) throws SQLException {
    boolean isPostgres = database.dialect() == Dialect.POSTGRESQL;
    String url = isPostgres ? url() : "jdbc:sqlite:" + data.resolve("shop.db");
    try (var connection = DriverManager.getConnection(url);
        var sql = connection.createStatement()) {
      if (isPostgres) {
        sql.execute("CREATE SCHEMA grapevine; SET search_path = grapevine");
      }
      sql.execute("CREATE TABLE invoices (id INTEGER)");
    }

    assertThatThrownBy(() -> Database.open(DatabaseConfig.of(url)))
        .isInstanceOf(StoreException.class)
        .hasMessageContainingAll("another program", "invoices");
  }

  @Test
  void missingValueFailsWhenItsRowIsAdded() {
    Sql unbound = database.sql("DELETE FROM ${schema}.jobs WHERE id = :deliberate");
    Write write = rows -> rows.add(unbound);

    assertThatThrownBy(database.writer().submit(write)::join)
        .hasMessageContaining(":deliberate has no value")
        .hasStackTraceContaining("WriteBatch.add(");
  }

  @Test
  void committedRowIsReadable() {
    database.writer().submit(key("a")).join();
    assertThat(names()).containsExactly("a");
  }

  @Test
  void namesOfPeersAreKept() {
    PeerId self = peer(1);
    PeerNames names = new PeerNames(self, "me", new SqlPeerNames(database));
    names.heard(peer(2), "gpu", null);
    Instant seen = Instant.parse("2026-03-01T12:00:00Z");
    names.heard(peer(2), "gpu-box", seen);
    database.writer().submit(key("behind them")).join();

    PeerNames restarted = new PeerNames(self, "me", new SqlPeerNames(database));
    assertThat(restarted.find(peer(2))).contains("gpu-box");
    assertThat(restarted.lastSeen(peer(2))).contains(seen);
  }

  @Test
  void nameOfADepartedPeerIsKeptButThePeerIsNotListed() {
    PeerNames names = new PeerNames(peer(1), "me", new SqlPeerNames(database));
    names.heard(peer(2), "pod", null);
    names.departed(peer(2));
    database.writer().submit(key("behind them")).join();

    PeerNames restarted = new PeerNames(peer(1), "me", new SqlPeerNames(database));
    assertThat(restarted.find(peer(2))).contains("pod");
    assertThat(restarted.peers()).containsExactly(peer(1));
  }

  @Test
  void namesOfPeersAreLoadedWithTheOldestFirst() {
    SqlPeerNames archive = new SqlPeerNames(database);
    PeerNames names = new PeerNames(peer(1), "me", archive);
    for (int number : List.of(4, 2, 5, 3)) {
      names.heard(peer(number), "pod", Instant.ofEpochSecond(10 - number));
    }
    database.writer().submit(key("behind them")).join();

    assertThat(archive.load().keySet())
        .containsExactly(peer(1), peer(5), peer(4), peer(3), peer(2));
  }

  @Test
  void poolOfAWorkerSurvivesARestartEvenIfItsNameIsStillUnknown() {
    new PeerNames(peer(1), "me", new SqlPeerNames(database))
        .heardAttributes(peer(2), Attributes.of(Map.of("pool", "gpus")));
    database.writer().submit(_ -> {}).join();

    PeerNames restarted = new PeerNames(peer(1), "me", new SqlPeerNames(database));
    assertThat(restarted.poolOf(peer(2))).isEqualTo("gpus");
    assertThat(restarted.lookUp(peer(2))).isEmpty();
  }

  @Test
  void nameThatOnlyAnotherRequesterHasHeardIsLookedUp() {
    PeerNames first = new PeerNames(peer(1), "web-1", new SqlPeerNames(database));
    PeerNames second = new PeerNames(peer(2), "web-2", new SqlPeerNames(database));
    first.heard(peer(3), "pod", null);
    database.writer().submit(key("behind them")).join();

    assertThat(second.find(peer(3))).isEmpty();
    assertThat(second.lookUp(peer(3))).contains("pod");
    assertThat(second.lookUp(peer(4))).isEmpty();
  }

  private static PeerId peer(int number) {
    return PeerId.ofPublicKey(ByteBuffer.allocate(36).putInt(32, number).array());
  }

  @Test
  void writesDuringACommitAreCommittedTogether() {
    CountDownLatch gathered = new CountDownLatch(1);
    List<CompletableFuture<Void>> all = new ArrayList<>();
    CompletableFuture<Void> first = holdUp(database, gathered);
    for (int i = 0; i < 100; i++) {
      all.add(database.writer().submit(key("k" + i)));
    }
    assertThat(first).isNotDone();
    gathered.countDown();
    all.forEach(CompletableFuture::join);
    assertThat(names()).hasSize(101);
    assertThat(database.writer().stats().groups()).isLessThanOrEqualTo(3);
    assertThat(database.writer().stats().writes()).isEqualTo(101);
  }

  @Test
  void refusedWriteFailsAlone() {
    database.writer().submit(key("twice")).join();
    CountDownLatch gathered = new CountDownLatch(1);
    CompletableFuture<Void> first = holdUp(database, gathered);
    CompletableFuture<Void> before = database.writer().submit(key("before"));
    CompletableFuture<Void> refused = database.writer().submit(key("twice"));
    CompletableFuture<Void> after = database.writer().submit(key("after"));
    gathered.countDown();
    first.join();
    before.join();
    after.join();
    assertThatThrownBy(refused::join).hasCauseInstanceOf(StoreException.class);
    assertThat(names()).containsExactly("after", "before", "first", "twice");
  }

  @Test
  void requiredWriteWithoutEffectFailsAlone() {
    CountDownLatch gathered = new CountDownLatch(1);
    CompletableFuture<Void> first = holdUp(database, gathered);
    CompletableFuture<Void> neighbour = database.writer().submit(key("neighbour"));
    CompletableFuture<Void> futile =
        database
            .writer()
            .submit(
                rows ->
                    rows.addRequired(
                        TestSql.of(rows, RENAME, "new", "old"),
                        () -> new IllegalStateException("none")));
    gathered.countDown();
    first.join();
    neighbour.join();
    assertThatThrownBy(futile::join).hasRootCauseMessage("none");
  }

  @Test
  void writerSurvivesAWriteThatExhaustsTheMemory() throws Exception {
    CompletableFuture<Void> greedy =
        database
            .writer()
            .submit(
                rows -> {
                  key("greedy").addTo(rows);
                  throw new OutOfMemoryError("for this test");
                });
    CompletableFuture<Void> next = database.writer().submit(key("next"));
    next.get(10, TimeUnit.SECONDS);
    assertThatThrownBy(greedy::join).hasCauseInstanceOf(StoreException.class);
    assertThat(names()).containsExactly("next");
  }

  @Test
  void groupInsertsThenUpdatesThenDeletes() {
    database
        .writer()
        .submit(
            rows -> {
              rows.add(TestSql.of(rows, DELETE, "renamed"));
              rows.add(TestSql.of(rows, RENAME, "renamed", "new"));
              rows.add(TestSql.of(rows, INSERT, "new", new byte[] {1}, new byte[] {2}));
              rows.add(TestSql.of(rows, INSERT, "other", new byte[] {1}, new byte[] {2}));
            })
        .join();
    assertThat(names()).containsExactly("other");
  }

  @Test
  void guardedWriteIsAppliedOnceThoughItsCommitIsRepeated() {
    UnreliableConnections unreliable = new UnreliableConnections();
    try (Database store = Database.open(DatabaseConfig.of(url()), unreliable::around)) {
      store.writer().submit(key("sum")).join();
      Write add =
          rows -> rows.add(TestSql.of(rows, "UPDATE job_keys SET submitted_at = submitted_at + 1"));
      for (Fault fault : Fault.values()) {
        unreliable.breakNext(fault, 2);
        store.writer().submit(Write.once(store.clock(), add)).join();
      }

      assertThat(
              TestSql.reads(store)
                  .sql("SELECT submitted_at FROM job_keys")
                  .query(Long.class)
                  .single())
          .isEqualTo(Fault.values().length);
    }
  }

  @Test
  void markOfAGuardedWriteIsDeletedAfterAnHour() {
    for (int minutes : List.of(0, 2, 61)) {
      InstantSource clock = InstantSource.fixed(Instant.EPOCH.plus(Duration.ofMinutes(minutes)));
      database.writer().submit(Write.once(clock, key("k" + minutes))).join();
    }

    assertThat(
            TestSql.reads(database).sql("SELECT at FROM applied_writes").query(Long.class).list())
        .containsExactlyInAnyOrder(120_000L, 3_660_000L);
  }

  @Test
  void queryRunsOncePerGroup() {
    String question = "SELECT 1 FROM job_keys WHERE name = ?";
    List<Boolean> answers = new ArrayList<>();
    Write asking = rows -> answers.add(rows.exists(TestSql.of(rows, question, "a")));
    database.writer().submit(asking).join();
    database.writer().submit(key("a")).join();
    database.writer().submit(asking).join();
    assertThat(answers).containsExactly(false, true);
  }

  @Test
  void fullQueueRefusesWritesAndNewWorkFirst() {
    DatabaseConfig narrow =
        new DatabaseConfig(url(), null, null, null, 1, Duration.ofSeconds(3), 4, 1 << 20, null);
    try (Database small = Database.open(narrow)) {
      CountDownLatch gathered = new CountDownLatch(1);
      CompletableFuture<Void> first = holdUp(small, gathered);
      List<CompletableFuture<Void>> fitting = new ArrayList<>();
      for (int i = 0; i < 2; i++) {
        fitting.add(small.writer().submitNew(key("new" + i), 0));
      }
      assertThat(small.writer().submitNew(key("late"), 0)).isCompletedExceptionally();
      for (int i = 0; i < 2; i++) {
        fitting.add(small.writer().submit(key("more" + i)));
      }
      assertThat(small.writer().submit(key("too late"))).isCompletedExceptionally();
      gathered.countDown();
      first.join();
      fitting.forEach(CompletableFuture::join);
    }
  }

  @Test
  void submittedWritesAreCommittedBeforeTheWriterCloses() {
    List<CompletableFuture<Void>> all = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      all.add(database.writer().submit(key("k" + i)));
    }
    database.writer().close();
    assertThat(all).allMatch(done -> done.isDone() && !done.isCompletedExceptionally());
    assertThat(database.writer().submit(key("late"))).isCompletedExceptionally();
  }

  @Test
  void deferredQueriesRunOnceAndBeforeTheNextStatement() {
    database.writer().submit(key("a")).join();
    List<String> missing = new ArrayList<>();
    database
        .writer()
        .submit(
            rows -> {
              for (String name : List.of("b", "c", "b", "d", "e", "a")) {
                rows.defer(TestSql.of(rows, FIND, name), () -> missing.add(name));
              }
              assertThat(rows.execute(TestSql.of(rows, RENAME, "e", "a"))).isOne();
              rows.defer(TestSql.of(rows, FIND, "f"), () -> missing.add("f"));
              assertThat(
                      rows.query(
                          TestSql.of(rows, FIND, "e"),
                          (row, _) -> String.valueOf(row.getString(1))))
                  .containsExactly("e");
            })
        .join();
    assertThat(missing).containsExactly("b", "c", "d", "e", "f");
  }

  @Test
  void deferredQueryThatThrowsRollsItsWriteBackWhateverFollows() {
    database.writer().submit(key("a")).join();
    for (Write next :
        List.<Write>of(_ -> {}, key("b"), rows -> rows.execute(TestSql.of(rows, DELETE, "a")))) {
      var done =
          database
              .writer()
              .submit(
                  rows -> {
                    rows.defer(
                        TestSql.of(rows, FIND, "absent"),
                        () -> {
                          throw new IllegalStateException("fenced");
                        });
                    next.addTo(rows);
                  });
      assertThatThrownBy(done::join).hasRootCauseMessage("fenced");
    }
    database.writer().submit(key("c")).join();
    assertThat(names()).containsExactly("a", "c");
  }

  private List<String> names() {
    return TestSql.reads(database)
        .sql("SELECT name FROM job_keys ORDER BY name")
        .query((row, number) -> String.valueOf(row.getString(1)))
        .list();
  }

  private static Write key(String name) {
    return rows -> rows.add(TestSql.of(rows, INSERT, name, new byte[] {1}, new byte[] {2}));
  }

  /** A write that holds the writer until others have gathered; returns when it does so. */
  private static CompletableFuture<Void> holdUp(Database store, CountDownLatch gathered) {
    CountDownLatch begun = new CountDownLatch(1);
    CompletableFuture<Void> done = store.writer().submit(waiting(begun, gathered));
    await(begun);
    return done;
  }

  private static Write waiting(CountDownLatch begun, CountDownLatch gathered) {
    return rows -> {
      begun.countDown();
      await(gathered);
      key("first").addTo(rows);
    };
  }

  private static void await(CountDownLatch gathered) {
    try {
      if (!gathered.await(10, TimeUnit.SECONDS)) {
        throw new IllegalStateException("nobody came");
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }
}
