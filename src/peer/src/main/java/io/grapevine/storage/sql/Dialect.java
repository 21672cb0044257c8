package io.grapevine.storage.sql;

import io.grapevine.coordination.StoreFault;
import java.sql.SQLException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.sqlite.SQLiteErrorCode;

/** Encapsulates the differences between SQLite and PostgreSQL. */
public enum Dialect {
  /** A single database file, used exclusively by this process. */
  SQLITE {
    @Override
    FailureKind classify(SQLException failure) {
      return switch (SQLiteErrorCode.getErrorCode(failure.getErrorCode() & PRIMARY_CODE)) {
        case SQLITE_FULL -> FailureKind.FULL;
        case SQLITE_BUSY, SQLITE_LOCKED -> FailureKind.TRANSIENT;
        case SQLITE_IOERR, SQLITE_CANTOPEN, SQLITE_READONLY, SQLITE_CORRUPT, SQLITE_NOTADB ->
            FailureKind.UNAVAILABLE;
        default -> FailureKind.REFUSED;
      };
    }
  },

  /** A server that several peers may share. */
  POSTGRESQL {
    @Override
    FailureKind classify(SQLException failure) {
      String state = String.valueOf(failure.getSQLState());
      if (state.equals("53100")) {
        return FailureKind.FULL;
      }
      if (state.equals("55P03") && Postgres.isAboutRow(failure)) {
        return FailureKind.ROW_LOCKED;
      }
      if (state.startsWith("40") || state.equals("55P03")) {
        return FailureKind.TRANSIENT;
      }
      // These SQLSTATEs mean: connection error, failed authorization, unknown database, lack of
      // resources, shutdown by an operator, system error, read-only transaction, and a session that
      // was terminated because this process stalled inside a transaction.
      return state.matches("(08|28|3D|53|57P|58).*|25006|" + IDLE_SESSION)
          ? FailureKind.UNAVAILABLE
          : FailureKind.REFUSED;
    }
  };

  /** The mask that reduces an extended SQLite result code to its primary code. */
  private static final int PRIMARY_CODE = 0xFF;

  /** The SQLSTATE with which PostgreSQL ends a session that was idle within a transaction. */
  static final String IDLE_SESSION = "25P03";

  /** The category of a failure, which determines how the writer reacts. */
  enum FailureKind {
    /** The disk is full. */
    FULL,
    /** An immediate retry may succeed. */
    TRANSIENT,
    /** The wait for a row lock timed out. Writes to other rows can still succeed. */
    ROW_LOCKED,

    /** The database is unreachable or broken; another connection may help. */
    UNAVAILABLE,
    /** The database rejected the statement. */
    REFUSED
  }

  abstract FailureKind classify(SQLException failure);

  /** Maps a failure to the fault that is reported to clients. */
  StoreFault forClients(SQLException failure) {
    return switch (classify(failure)) {
      case FULL -> StoreFault.FULL;
      case UNAVAILABLE -> this == SQLITE ? StoreFault.FAILING : StoreFault.UNAVAILABLE;
      case TRANSIENT, ROW_LOCKED, REFUSED -> StoreFault.UNAVAILABLE;
    };
  }

  /**
   * Describes a failure for an operator: what happened, where, and what to do.
   *
   * @param database the name of the database in messages for the operator
   */
  String describe(String database, SQLException failure) {
    String reason = StoreException.reason(failure);
    boolean isFile = this == SQLITE;
    return switch (classify(failure)) {
      case FULL ->
          "the store %s is full: %s Free some space on %s disk."
              .formatted(database, reason, isFile ? "its" : "the server's");
      case UNAVAILABLE ->
          "the store %s is unreachable or failing: %s %s"
              .formatted(
                  database,
                  reason,
                  isFile
                      ? "Check its disk, and that this process has write permission."
                      : "Check that the server is running and reachable from this machine, and"
                          + " check its log.");
      case TRANSIENT, ROW_LOCKED ->
          "the store %s is locked by another process: %s".formatted(database, reason);
      case REFUSED -> "the store %s refused a write: %s".formatted(database, reason);
    };
  }

  /** The values of the placeholders in migrations and statements. */
  Map<String, String> placeholders() {
    return this == SQLITE
        ? Map.of(
            "bytes",
            "BLOB",
            "clustered",
            "WITHOUT ROWID",
            "wideRows",
            "",
            // Only one process writes to the file, so job ids are already in insertion order.
            "sequence",
            "INTEGER NOT NULL DEFAULT 0",
            "skipLocked",
            "",
            "forUpdate",
            "",
            "forShare",
            "",
            "nowMillis",
            "CAST(unixepoch('subsec') * 1000 AS INTEGER)",
            "greatest",
            "max")
        : Map.of(
            "bytes",
            "BYTEA",
            "clustered",
            "",
            // Keep rows of a few kilobytes inline, so that TOAST does not compress them on every
            // write.
            "wideRows",

            // Every job leaves dead tuples, so autovacuum must run well before its default
            // threshold of 20%.
            "WITH (toast_tuple_target = 8160, autovacuum_vacuum_scale_factor = 0.02,"
                + " autovacuum_vacuum_cost_limit = 2000)",
            "sequence",
            "BIGINT GENERATED ALWAYS AS IDENTITY",
            "skipLocked",
            "FOR UPDATE SKIP LOCKED",
            "forUpdate",
            "FOR UPDATE",
            "forShare",
            "FOR SHARE",
            "nowMillis",
            "CAST(extract(epoch FROM clock_timestamp()) * 1000 AS BIGINT)",
            "greatest",
            "greatest");
  }

  /**
   * Returns a table expression named {@code given}, which contains the rows added to a statement in
   * a {@link WriteBatch}. PostgreSQL receives one array per column and runs the statement once. On
   * SQLite, where statements are cheap, it runs once per row. The statement must have no other
   * parameters.
   *
   * @param columns the column names with their PostgreSQL types, such as {@code id bytea, size
   *     bigint}
   */
  String rows(String columns) {
    String column = "(\\w+) (\\w+)";
    return this == SQLITE
        ? "(SELECT " + columns.replaceAll(column, ":$1 AS $1") + ") AS given"
        : "unnest(%s) AS given (%s)"
            .formatted(
                columns.replaceAll(column, "CAST(:$1 AS $2[])"), columns.replaceAll(column, "$1"));
  }

  /**
   * Returns a query that runs once for each of the {@link #rows}, and refers to their columns as in
   * {@code given.id}. Unlike a join, it can apply a LIMIT per row.
   */
  String forEach(String columns, String query) {
    if (this == POSTGRESQL) {
      return "SELECT found.* FROM %s CROSS JOIN LATERAL (%s) found".formatted(rows(columns), query);
    }
    return query.replace("given.", ":");
  }

  /**
   * Returns an equality condition between a key and a column of another table. With a plain {@code
   * =}, PostgreSQL may choose a full index scan while the table is small, and keep that plan after
   * the table has grown.
   */
  String equalTo(String column) {
    return this == SQLITE ? "= " + column : "= ANY (ARRAY[" + column + "])";
  }

  /**
   * Returns an IN condition for a subquery. It avoids a join for the same reason as {@link
   * #equalTo}.
   */
  String in(String query) {
    return this == SQLITE ? "IN (" + query + ")" : "= ANY (ARRAY(" + query + "))";
  }

  /**
   * Returns an IN condition for a list of job ids or digests that is bound as a single parameter.
   */
  String anyOf(String parameter) {
    return this == SQLITE
        ? "IN (SELECT unhex(value) FROM json_each(" + parameter + "))"
        : "= ANY (CAST(" + parameter + " AS BYTEA[]))";
  }

  /**
   * Returns a table expression named {@code given} for a list parameter of job ids or digests. Its
   * only column is {@code job}.
   */
  String idTable(String parameter) {
    return this == SQLITE
        ? "(SELECT unhex(value) AS job FROM json_each(" + parameter + ")) AS given"
        : "(SELECT unnest(CAST(" + parameter + " AS BYTEA[])) AS job) AS given";
  }

  /**
   * Returns a table expression named {@code jobs} with the jobs of a list parameter. Each is looked
   * up separately: without {@code OFFSET 0}, PostgreSQL may plan a join that scans all jobs.
   */
  String jobsOf(String parameter) {
    return idTable(parameter)
        + (this == SQLITE
            ? " CROSS JOIN ${schema}.jobs ON jobs.id = given.job"
            : " CROSS JOIN LATERAL"
                + " (SELECT * FROM ${schema}.jobs WHERE id = given.job OFFSET 0) AS jobs");
  }

  /** Encodes keys as the list parameter of {@link #anyOf} or {@link #idTable}. */
  String listOf(List<byte[]> keys) {
    StringJoiner list =
        this == SQLITE ? new StringJoiner(",", "[", "]") : new StringJoiner(",", "{", "}");
    String prefix = this == SQLITE ? "\"" : "\"\\\\x";
    keys.forEach(key -> list.add(prefix + HexFormat.of().formatHex(key) + "\""));
    return list.toString();
  }
}
