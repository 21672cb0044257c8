package io.grapevine.storage.sql;

import static java.util.Objects.requireNonNull;

import io.grapevine.limits.BoundedMap;
import java.util.Collections;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Translates portable SQL templates into statements for one store's dialect and schema.
 * Thread-safe.
 *
 * <p>Parameters have names, as in {@code WHERE id = :id}. Each table is written as <code>
 * ${schema}.jobs</code>. PostgreSQL's search path is not used because it is session state, which a
 * pooler such as PgBouncer does not preserve.
 *
 * <p>Any other <code>${name}</code> is one of the {@linkplain Dialect#placeholders dialect's
 * placeholders}. With an argument, as in <code>${anyOf :ids}</code>, it is expanded by {@link
 * Dialect#anyOf}, {@link Dialect#idTable}, {@link Dialect#jobsOf}, {@link Dialect#rows}, {@link
 * Dialect#in} or {@link Dialect#equalTo}. A query that begins with <code>${forEach ...}</code> is
 * passed to {@link Dialect#forEach}.
 */
final class SqlParser {
  private static final Pattern INNERMOST = Pattern.compile("\\$\\{(\\w+)\\s*([^{}]*)}");
  private static final Pattern FOR_EACH = Pattern.compile("(?s)\\$\\{forEach ([^}]+)}\\s*(.*)");

  /**
   * Maximum number of cached statements. A bound is needed because list queries build their WHERE
   * clauses dynamically.
   */
  private static final int MAX_CACHED = 1_000;

  private final Dialect dialect;
  private final String schema;
  private final Map<String, Sql> parsed = Collections.synchronizedMap(new BoundedMap<>(MAX_CACHED));

  /** Creates a parser. The schema name must not require escaping, and is {@code main} on SQLite. */
  SqlParser(Dialect dialect, String schema) {
    this.dialect = dialect;
    this.schema = schema;
  }

  Dialect dialect() {
    return dialect;
  }

  String schema() {
    return schema;
  }

  Sql parse(String source) {
    return parsed.computeIfAbsent(source, this::parseUncached);
  }

  private Sql parseUncached(String source) {
    Matcher loop = FOR_EACH.matcher(source);
    boolean isLoop = loop.matches();
    String text = isLoop ? dialect.forEach(loop.group(1), loop.group(2)) : source;
    boolean hasRows = isLoop || source.contains("${rows");
    return Sql.parse(resolve(text).strip(), dialect, hasRows && dialect == Dialect.POSTGRESQL);
  }

  /** Resolves all placeholders in the given SQL, recursively. */
  String resolve(String text) {
    String resolved =
        INNERMOST
            .matcher(text)
            .replaceAll(it -> Matcher.quoteReplacement(valueOf(it.group(1), it.group(2))));
    return resolved.equals(text) ? text : resolve(resolved);
  }

  private String valueOf(String placeholder, String argument) {
    return switch (placeholder) {
      case "schema" -> '"' + schema + '"';
      case "anyOf" -> dialect.anyOf(argument);
      case "idTable" -> dialect.idTable(argument);
      case "jobsOf" -> dialect.jobsOf(argument);
      case "rows" -> dialect.rows(argument);
      case "in" -> dialect.in(argument);
      case "equals" -> dialect.equalTo(argument);
      default -> requireNonNull(dialect.placeholders().get(placeholder), placeholder);
    };
  }
}
