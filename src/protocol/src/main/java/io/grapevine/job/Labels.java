package io.grapevine.job;

import io.grapevine.job.data.WellFormedText;

/** Validation rules for job labels and label filters. */
public final class Labels {
  public static final int MAX_COUNT = 32;
  public static final int MAX_NAME_LENGTH = 63;
  public static final int MAX_VALUE_LENGTH = 255;
  public static final String RULE =
      ("must have a name of 1 to %s characters without '=' and a string value of at most %s"
              + " characters, neither containing NUL or unpaired surrogates")
          .formatted(MAX_NAME_LENGTH, MAX_VALUE_LENGTH);

  private Labels() {}

  public static boolean isValid(String name, String value) {
    return !name.isBlank()
        && name.length() <= MAX_NAME_LENGTH
        && name.indexOf('=') < 0
        && value.length() <= MAX_VALUE_LENGTH
        && WellFormedText.isWellFormed(name)
        && WellFormedText.isWellFormed(value);
  }
}
