package io.grapevine.job;

import io.grapevine.job.data.WellFormedText;

/** The rules for labels of jobs and in filters. */
public final class Labels {
  public static final int COUNT_MAX = 32;
  public static final int NAME_LENGTH_MAX = 63;
  public static final int VALUE_LENGTH_MAX = 255;
  public static final String RULE =
      ("must have a name of 1 to %s characters without = and a string of at most %s as its value,"
              + " both without NUL characters and unpaired surrogates")
          .formatted(NAME_LENGTH_MAX, VALUE_LENGTH_MAX);

  private Labels() {}

  public static boolean isValid(String name, String value) {
    return !name.isBlank()
        && name.length() <= NAME_LENGTH_MAX
        && name.indexOf('=') < 0
        && value.length() <= VALUE_LENGTH_MAX
        && WellFormedText.isWellFormed(name)
        && WellFormedText.isWellFormed(value);
  }
}
