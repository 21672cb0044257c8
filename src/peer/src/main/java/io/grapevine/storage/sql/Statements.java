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
 * The named statements of an SQL file, in the notation of {@link SqlParser}. A line {@code -- name:
 * lock_lane} begins a statement, and other lines that begin with {@code --} are comments. <code>
 * ${lock_lane}</code> includes that statement's SQL in a later statement.
 */
public final class Statements {
  private static final Pattern REFERENCE = Pattern.compile("\\$\\{(\\w+)}");

  private final Map<String, Sql> statements = new HashMap<>();

  /** Loads the statements from a resource file in the package of the given class. */
  Statements(Class<?> owner, String file, SqlParser parser) {
    Map<String, String> sources = new HashMap<>();
    for (String section : sections(owner, file)) {
      List<String> lines = section.lines().filter(line -> !line.startsWith("--")).toList();
      String source =
          REFERENCE
              .matcher(String.join("\n", lines.subList(1, lines.size())).strip())
              .replaceAll(
                  it -> Matcher.quoteReplacement(sources.getOrDefault(it.group(1), it.group())));
      sources.put(lines.getFirst(), source);
      statements.put(lines.getFirst(), parser.parse(source));
    }
  }

  private static List<String> sections(Class<?> owner, String file) {
    try (InputStream in = requireNonNull(owner.getResourceAsStream(file), file)) {
      return Stream.of(new String(in.readAllBytes(), UTF_8).split("-- name: ", -1))
          .skip(1)
          .toList();
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  /** Returns a statement, which must exist. */
  public Sql get(String name) {
    return requireNonNull(statements.get(name), name);
  }
}
