package io.grapevine.storage.sql;

import static java.util.Objects.requireNonNull;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.test.util.ReflectionTestUtils;

/** Lets tests look into a store and change it by plain SQL, with question marks and no schema. */
public final class TestSql {
  private TestSql() {}

  /** Binds a statement by the order of its question marks. */
  public static Sql of(WriteBatch batch, String plain, Object... values) {
    String named = qualified(plain);
    for (int i = 0; i < values.length; i++) {
      named = named.replaceFirst("\\?", ":value" + i);
    }
    Sql sql = batch.sql(named);
    for (int i = 0; i < values.length; i++) {
      sql = sql.with("value" + i, values[i]);
    }
    return sql;
  }

  /** Returns a client on the reading connections of a store. */
  public static JdbcClient reads(Database database) {
    JdbcClient reads = (JdbcClient) requireNonNull(ReflectionTestUtils.getField(database, "reads"));
    SqlParser parser = (SqlParser) requireNonNull(ReflectionTestUtils.getField(database, "parser"));
    return plain -> reads.sql(parser.resolve(qualified(plain)));
  }

  /** Reads a file of statements without a database. */
  public static Statements statements(String file, Dialect dialect) {
    return new Statements(
        Statements.class,
        "/io/grapevine/storage/" + file,
        new SqlParser(dialect, dialect == Dialect.SQLITE ? "main" : Database.SCHEMA));
  }

  /** Tests call the table that they define by WITH {@code numbers}. */
  private static String qualified(String plain) {
    return plain.replaceAll(
        "\\b(FROM|INTO|JOIN|UPDATE)\\s+(?!pg_|numbers)([a-z_]++)(?![(.])", "$1 \\${schema}.$2");
  }
}
