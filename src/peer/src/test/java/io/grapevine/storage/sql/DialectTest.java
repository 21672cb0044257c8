package io.grapevine.storage.sql;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.EOFException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.sql.BatchUpdateException;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.sqlite.SQLiteErrorCode;

/** What an operator reads in the log and in the health of a peer. */
class DialectTest {
  private static final String CHECK =
      " Check that the server is running and reachable from this machine, and check its log.";

  private static String server(SQLException failure) {
    return Dialect.POSTGRESQL.describe("db:5432/grapevine", failure);
  }

  private static String file(SQLException failure) {
    return Dialect.SQLITE.describe("data/grapevine.db", failure);
  }

  @Test
  void unreachableServerIsNamedWithAdvice() {
    SQLException refused =
        new SQLException("any words", "08001", new ConnectException("Connection refused"));
    assertThat(server(refused))
        .isEqualTo(
            "the store db:5432/grapevine is unreachable or failing: Connection refused." + CHECK);
  }

  @Test
  void unknownHostIsNamed() {
    assertThat(server(new SQLException("?", "08001", new UnknownHostException("db"))))
        .isEqualTo(
            "the store db:5432/grapevine is unreachable or failing: unknown host db." + CHECK);
  }

  @Test
  void descriptionHasNoStatementAndOneLine() {
    SQLException inner = new SQLException("FATAL: terminating connection\n  at once", "57P01");
    BatchUpdateException outer =
        new BatchUpdateException("Batch entry 0 UPDATE owners …", "57P01", 0, new int[0], inner);
    assertThat(server(outer))
        .contains(": FATAL: terminating connection at once. Check")
        .doesNotContain("UPDATE");
  }

  @Test
  void reasonWithoutAMessageIsTheKindOfError() {
    assertThat(StoreException.reason(new SQLException("I/O error", new EOFException())))
        .isEqualTo("java.io.EOFException.");
  }

  @Test
  void longReasonIsCut() {
    assertThat(StoreException.reason(new SQLException("x".repeat(10_000))))
        .hasSize(301)
        .endsWith("…");
    assertThat(StoreException.reason(new SQLException("x".repeat(300))))
        .hasSize(301)
        .endsWith("x.");
  }

  @Test
  void fullDiskIsNamed() {
    assertThat(server(new SQLException("No space left on device", "53100")))
        .isEqualTo(
            "the store db:5432/grapevine is full: No space left on device. Free some space on"
                + " the server's disk.");
    assertThat(file(new SQLException("full", "", SQLiteErrorCode.SQLITE_FULL.code)))
        .isEqualTo("the store data/grapevine.db is full: full. Free some space on its disk.");
  }

  @Test
  void brokenFileIsNamedWithAdvice() {
    assertThat(file(new SQLException("io", "", SQLiteErrorCode.SQLITE_IOERR.code)))
        .isEqualTo(
            "the store data/grapevine.db is unreachable or failing: io. Check its disk, and that"
                + " this process has write permission.");
  }

  /** Passwords and databases change while a peer runs, and are seen when it connects again. */
  @ParameterizedTest
  @ValueSource(
      strings = {"08006", "28P01", "28000", "3D000", "53300", "57P03", "58030", "25006", "25P03"})
  void refusedConnectionIsClassifiedAsUnavailable(String state) {
    assertThat(Dialect.POSTGRESQL.classify(new SQLException("no", state)))
        .isEqualTo(Dialect.FailureKind.UNAVAILABLE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"23505", "22001", "42P01"})
  void refusedStatementIsNamed(String state) {
    assertThat(server(new SQLException("duplicate key", state)))
        .isEqualTo("the store db:5432/grapevine refused a write: duplicate key.");
  }
}
