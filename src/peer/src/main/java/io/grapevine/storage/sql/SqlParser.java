package io.grapevine.storage.sql;

import static java.util.Objects.requireNonNull;

import io.grapevine.limits.BoundedMap;
import java.util.Collections;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Turns the SQL that is written once for both databases into the statements of one store. Safe for
 * use by many threads.
 *
 * <p>Parameters have names, as in {@code WHERE id = :id}. Each table is written as <code>
 * ${schema}.jobs</code>. PostgreSQL's search path would save that, but it is state of a session,
 * which a pooler such as PgBouncer does not keep.
 *
 * <p>Any other <code>${name}</code> is one of the {@linkplain Dialect#placeholders dialect's
 * placeholders}. With an argument, as in <code>${anyOf :ids}</code>, it stands for {@link
 * Dialect#anyOf}, {@link Dialect#idTable}, {@link Dialect#rows}, {@link Dialect#in} or {@link
 * Dialect#equalTo}. A query that begins with <code>${forEach ...}</code> is passed to {@link
 * Dialect#forEach}.
 */
final class SqlParser {
  private static final Pattern INNERMOST = Pattern.compile("\\$\\{(\\w+)\\s*([^{}]*)}");
  private static final Pattern FOR_EACH = Pattern.compile("(?s)\\$\\{forEach ([^}]+)}\\s*(.*)");

  /** Lists build their conditions, so the number of different statements has no small limit. */
  private static final int MAX_CACHED = 1_000;

  private final Dialect dialect;
  private final String schema;
  private final Map<String, Sql> parsed = Collections.synchronizedMap(new BoundedMap<>(MAX_CACHED));

  /** The name of the schema must need no escaping. SQLite calls its own {@code main}. */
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
    return parsed.computeIfAbsent(source, this::parseAnew);
  }

  private Sql parseAnew(String source) {
    Matcher loop = FOR_EACH.matcher(source);
    boolean isLoop = loop.matches();
    String text = isLoop ? dialect.forEach(loop.group(1), loop.group(2)) : source;
    boolean hasRows = isLoop || source.contains("${rows");
    return Sql.parse(resolve(text).strip(), dialect, hasRows && dialect == Dialect.POSTGRESQL);
  }

  /** Fills in the placeholders of a text. */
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
      case "rows" -> dialect.rows(argument);
      case "in" -> dialect.in(argument);
      case "equals" -> dialect.equalTo(argument);
      default -> requireNonNull(dialect.placeholders().get(placeholder), placeholder);
    };
  }
}
