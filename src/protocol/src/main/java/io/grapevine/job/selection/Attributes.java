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
 * @param values the values by name, at most {@value #MAX_COUNT}; names of 1 to {@value
 *     #MAX_NAME_LENGTH} characters, values of at most {@value #MAX_VALUE_LENGTH}, all of printable
 *     ASCII
 */
public record Attributes(SortedMap<String, String> values) {
  /** The maximum number of attributes of one worker. */
  public static final int MAX_COUNT = 32;

  /** The attribute with the version of the code that a worker runs. */
  public static final String CODE_VERSION = "code-version";

  /** The maximum length of an attribute's name. */
  public static final int MAX_NAME_LENGTH = 63;

  /** The maximum length of an attribute's value. */
  public static final int MAX_VALUE_LENGTH = 255;

  public static final Attributes NONE = new Attributes(new TreeMap<>());

  /**
   * Copies the values.
   *
   * @throws IllegalArgumentException if there are too many attributes, or a name or value is
   *     invalid
   */
  public Attributes {
    values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
    if (values.size() > MAX_COUNT) {
      throw new IllegalArgumentException("a worker can have at most " + MAX_COUNT + " attributes");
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
    if (name.isBlank() || name.length() > MAX_NAME_LENGTH) {
      throw new IllegalArgumentException(
          "an attribute name must have 1 to " + MAX_NAME_LENGTH + " characters");
    }
    if (value.length() > MAX_VALUE_LENGTH) {
      throw new IllegalArgumentException(
          "an attribute value must have at most " + MAX_VALUE_LENGTH + " characters");
    }
    if (!isPrintable(name) || !isPrintable(value)) {
      throw new IllegalArgumentException("attributes must contain only printable ASCII characters");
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
