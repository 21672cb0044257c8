package io.grapevine.storage.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The named statements of an SQL file. A line {@code -- name: lock_lane} begins a statement, and
 * other lines that begin with {@code --} are comments. <code>${name}</code> stands for one of the
 * {@linkplain Dialect#placeholders dialect's placeholders}, or for an earlier statement. <code>
 * ${rows ...}</code>, <code>${in ...}</code> and <code>${equals ...}</code> stand for {@link
 * Dialect#rows}, {@link Dialect#in} and {@link Dialect#equalTo}. A query that begins with <code>
 * ${forEach ...}</code> is passed to {@link Dialect#forEach}.
 */
public final class Statements {

  private static final String NAME = "-- name: ";
  private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{(\\w+)}");
  private static final Pattern CALL = Pattern.compile("\\$\\{(rows|equals|in)\\s+([^}]+)}");

  private static final Pattern FOR_EACH = Pattern.compile("(?s)\\$\\{forEach ([^}]+)}\\s*(.*)");

  private final Map<String, String> texts;

  /** Reads a file that lies beside a class. */
  public Statements(Class<?> owner, String file, Dialect dialect) {
    texts = new HashMap<>(dialect.placeholders());
    try (InputStream in = requireNonNull(owner.getResourceAsStream(file), file)) {
      new String(in.readAllBytes(), UTF_8)
          .transform(text -> Stream.of(text.split(NAME, -1)))
          .skip(1)
          .map(
              section ->
                  CALL.matcher(section)
                      .replaceAll(
                          call ->
                              switch (call.group(1)) {
                                case "rows" -> dialect.rows(call.group(2));
                                case "in" -> dialect.in(call.group(2));
                                default -> dialect.equalTo(call.group(2));
                              }))
          .forEach(section -> add(section, dialect));
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  private void add(String section, Dialect dialect) {
    List<String> lines = section.lines().filter(line -> !line.startsWith("--")).toList();
    String text = String.join("\n", lines.subList(1, lines.size())).strip();
    Matcher loop = FOR_EACH.matcher(text);
    texts.put(
        lines.getFirst(),
        resolve(loop.matches() ? dialect.forEach(loop.group(1), loop.group(2)) : text, texts));
  }

  /** Fills in the placeholders of a text. */
  static String resolve(String text, Map<String, String> values) {
    return PLACEHOLDER
        .matcher(text)
        .replaceAll(
            found ->
                Matcher.quoteReplacement(
                    requireNonNull(values.get(found.group(1)), found.group())));
  }

  /** The text of a statement, which must exist. */
  public String get(String name) {
    return requireNonNull(texts.get(name), name);
  }
}
