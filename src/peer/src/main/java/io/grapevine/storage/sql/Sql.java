package io.grapevine.storage.sql;

import static java.util.Objects.requireNonNull;

import io.grapevine.job.JobId;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Digest;
import io.grapevine.job.data.WellFormedText;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.namedparam.EmptySqlParameterSource;
import org.springframework.jdbc.core.namedparam.NamedParameterUtils;
import org.springframework.jdbc.core.namedparam.ParsedSql;

/**
 * A parsed statement with the values bound to its named parameters so far. It is immutable, so a
 * statement is parsed once and then bound any number of times:
 *
 * <pre>{@code
 * batch.add(sql.get("make_due").with("id", job).with("now", clock.instant()));
 * }</pre>
 */
public final class Sql {
  private static final Object UNBOUND = new Object();

  /**
   * A hook that lets tests detect a wrong parameter name, even if a background task catches the
   * exception and retries.
   */
  static volatile Consumer<RuntimeException> misuseListener = _ -> {};

  private final Parsed parsed;

  /** The bound value for each JDBC placeholder. */
  private final @Nullable Object[] values;

  /**
   * @param names the parameter name for each JDBC placeholder
   */
  private record Parsed(
      Dialect dialect, String verb, String text, List<String> names, boolean takesColumns) {}

  private Sql(Parsed parsed, @Nullable Object[] values) {
    this.parsed = parsed;
    this.values = values;
  }

  /** Parses SQL whose template placeholders {@link SqlParser} has already resolved. */
  static Sql parse(String source, Dialect dialect, boolean takesColumns) {
    ParsedSql named = NamedParameterUtils.parseSqlStatement(source);
    List<String> names =
        NamedParameterUtils.buildSqlParameterList(named, EmptySqlParameterSource.INSTANCE).stream()
            .map(it -> requireNonNull(it.getName()))
            .toList();
    String verb = source.split("\\s", 2)[0];
    String text = NamedParameterUtils.substituteNamedParameters(named, null);
    if (dialect == Dialect.POSTGRESQL && verb.equals("INSERT")) {
      // With reWriteBatchedInserts, which many applications set, the driver merges a batch into one
      // statement and no longer reports which rows were inserted. It only does that to statements
      // that begin with INSERT.
      text = "WITH unmerged AS (SELECT) " + text;
    }
    return new Sql(
        new Parsed(dialect, verb, text, names, takesColumns),
        Collections.nCopies(names.size(), UNBOUND).toArray());
  }

  /**
   * Returns a copy of this statement with the value bound to every occurrence of the named
   * parameter.
   *
   * @param value a string, number or byte array, or a {@link JobId}, {@link Digest}, {@link
   *     PeerId}, {@link WorkType} or enum constant. A boolean is stored as 0 or 1, and an {@link
   *     Instant} as {@link Columns#nanos}. The placeholders {@code anyOf} and {@code idTable} take
   *     a collection of job ids or digests.
   * @throws IllegalArgumentException if there is no such parameter, or the value's type is
   *     unsupported
   */
  public Sql with(String name, @Nullable Object value) {
    List<String> names = parsed.names();
    int first = names.indexOf(name);
    if (first < 0) {
      throw misuse(new IllegalArgumentException("there is no parameter :" + name + " in " + this));
    }
    Object column = toColumn(value);
    @Nullable Object[] bound = values.clone();
    for (int i = first; i < bound.length; i++) {
      if (names.get(i).equals(name)) {
        bound[i] = column;
      }
    }
    return new Sql(parsed, bound);
  }

  private @Nullable Object toColumn(@Nullable Object value) {
    return switch (value) {
      case null -> null;
      case Long _, Integer _, byte[] _ -> value;
      // Remote peers can send strings with characters that PostgreSQL rejects.
      case String text -> WellFormedText.of(text);
      case JobId job -> Columns.id(job);
      case Instant instant -> Columns.nanos(instant);
      case Enum<?> constant -> constant.name();
      case PeerId peer -> peer.toString();
      case WorkType type -> type.name();
      case Digest digest -> digest.toBytes();
      case Boolean flag -> flag ? 1 : 0;
      case Collection<?> keys ->
          parsed
              .dialect()
              .listOf(keys.stream().map(it -> (byte[]) requireNonNull(toColumn(it))).toList());
      default ->
          throw new IllegalArgumentException("unsupported parameter type: " + value.getClass());
    };
  }

  /** Returns the SQL for the JDBC driver, with {@code ?} placeholders. */
  public String text() {
    return parsed.text();
  }

  /**
   * Returns the bound values in placeholder order.
   *
   * @throws IllegalStateException if a parameter has no value
   */
  List<@Nullable Object> values() {
    List<@Nullable Object> all = Arrays.asList(values);
    int missing = all.indexOf(UNBOUND);
    if (missing >= 0) {
      throw misuse(
          new IllegalStateException(
              ":" + parsed.names().get(missing) + " has no value in " + this));
    }
    return all;
  }

  private static RuntimeException misuse(RuntimeException failure) {
    misuseListener.accept(failure);
    return failure;
  }

  /** The first word of the statement as it was written, such as {@code INSERT}. */
  String verb() {
    return parsed.verb();
  }

  /**
   * Returns whether the statement uses PostgreSQL's form of {@link Dialect#rows}, where each
   * parameter is an array.
   */
  boolean takesColumns() {
    return parsed.takesColumns();
  }

  /** Returns the SQL without the bound values, which may be sensitive. */
  @Override
  public String toString() {
    return text();
  }
}
