package io.grapevine.job.data;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses a duration given by a client: either {@code 30s}, as in the settings, or {@code PT30S}
 * (ISO 8601).
 */
public final class DurationText {
  /** The short form, as a regular expression. */
  public static final String SHORT_FORM = "^([0-9]{1,9})(ms|s|m|h|d)$";

  private static final Pattern SHORT = Pattern.compile(SHORT_FORM);

  private DurationText() {}

  /**
   * Parses the short form or the ISO 8601 form.
   *
   * @throws java.time.DateTimeException if the string is in neither form
   */
  public static Duration parse(String text) {
    Matcher parts = SHORT.matcher(text);
    if (!parts.matches()) {
      return Duration.parse(text);
    }
    ChronoUnit unit =
        switch (parts.group(2)) {
          case "ms" -> ChronoUnit.MILLIS;
          case "s" -> ChronoUnit.SECONDS;
          case "m" -> ChronoUnit.MINUTES;
          case "h" -> ChronoUnit.HOURS;
          default -> ChronoUnit.DAYS;
        };
    return Duration.of(Long.parseLong(parts.group(1)), unit);
  }
}
