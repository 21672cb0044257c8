package io.grapevine.job.selection;

import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The attributes of a worker, such as {@code region}, {@code cpus} or {@code memory-mb}. Clients
 * can require them.
 *
 * @param values at most {@value #COUNT_MAX}; names of 1 to {@value #NAME_LENGTH_MAX} characters,
 *     values of at most {@value #VALUE_LENGTH_MAX}, all of printable ASCII
 */
public record Attributes(SortedMap<String, String> values) {
  /** The maximum number of attributes of one worker. */
  public static final int COUNT_MAX = 32;

  /** The maximum length of an attribute's name. */
  public static final int NAME_LENGTH_MAX = 63;

  /** The maximum length of an attribute's value. */
  public static final int VALUE_LENGTH_MAX = 255;

  public static final Attributes NONE = new Attributes(new TreeMap<>());

  /**
   * Copies the values.
   *
   * @throws IllegalArgumentException if there are too many, or one is too long
   */
  public Attributes {
    values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
    if (values.size() > COUNT_MAX) {
      throw new IllegalArgumentException("a worker has at most " + COUNT_MAX + " attributes");
    }
    values.forEach(Attributes::check);
  }

  public static Attributes of(Map<String, String> values) {
    return new Attributes(new TreeMap<>(values));
  }

  public Optional<String> find(String name) {
    return Optional.ofNullable(values.get(name));
  }

  static void check(String name, String value) {
    if (name.isBlank() || name.length() > NAME_LENGTH_MAX) {
      throw new IllegalArgumentException(
          "the name of an attribute has 1 to " + NAME_LENGTH_MAX + " characters");
    }
    if (value.length() > VALUE_LENGTH_MAX) {
      throw new IllegalArgumentException(
          "the value of an attribute has at most " + VALUE_LENGTH_MAX + " characters");
    }
    if (!isPrintable(name) || !isPrintable(value)) {
      throw new IllegalArgumentException("attributes are of printable ASCII characters");
    }
  }

  private static boolean isPrintable(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) < ' ' || text.charAt(i) > '~') {
        return false;
      }
    }
    return true;
  }
}
