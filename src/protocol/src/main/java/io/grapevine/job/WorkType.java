package io.grapevine.job;

import java.util.regex.Pattern;

/**
 * The name of a kind of work. It is part of a gossip topic, so few characters are allowed.
 *
 * @param name a name of 1 to 64 lower-case letters, digits, dots and hyphens; starts and ends with
 *     a letter or digit
 */
public record WorkType(String name) implements Comparable<WorkType> {
  /** What a name consists of, for error messages. */
  public static final String NAME_RULE =
      "1 to 64 lower-case ASCII letters, digits, dots and hyphens, with a letter or digit at each"
          + " end";

  private static final Pattern NAME = Pattern.compile("[a-z0-9]([a-z0-9.-]{0,62}[a-z0-9])?");

  /**
   * @throws IllegalArgumentException if the name is not of the form above
   */
  public WorkType {
    if (!isValid(name)) {
      throw new IllegalArgumentException(
          "a work type must consist of " + NAME_RULE + ", such as word-count");
    }
  }

  /** Whether the string is a valid work type name. */
  public static boolean isValid(String name) {
    return NAME.matcher(name).matches();
  }

  @Override
  public int compareTo(WorkType other) {
    return name.compareTo(other.name);
  }

  @Override
  public String toString() {
    return name;
  }
}
