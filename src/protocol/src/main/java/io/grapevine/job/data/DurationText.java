package io.grapevine.job.data;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.regex.Pattern;

/**
 * Parses a duration given by a client: either with units, as in {@code 30s} and {@code 1h30m}, or
 * {@code PT30S} (ISO 8601).
 */
public final class DurationText {
  /** A capital M is no unit, because it could mean months. */
  private static final Pattern PART =
      Pattern.compile("([0-9]{1,9}) ?(ms|sec|[sS]|min|m|[hH]|[dD]) ?");

  /** The form with units, as a regular expression. */
  public static final String SHORT_FORM = "^(" + PART.pattern() + "){1,5}$";

  private static final Pattern SHORT = Pattern.compile(SHORT_FORM);

  private DurationText() {}

  /**
   * Parses either form.
   *
   * @throws java.time.DateTimeException if the string is in neither form
   */
  public static Duration parse(String text) {
    return !SHORT.matcher(text).matches()
        ? Duration.parse(text)
        : PART.matcher(text)
            .results()
            .map(part -> Duration.of(Long.parseLong(part.group(1)), unit(part.group(2))))
            .reduce(Duration.ZERO, Duration::plus);
  }

  private static ChronoUnit unit(String name) {
    return switch (name) {
      case "ms" -> ChronoUnit.MILLIS;
      case "s", "S", "sec" -> ChronoUnit.SECONDS;
      case "m", "min" -> ChronoUnit.MINUTES;
      case "h", "H" -> ChronoUnit.HOURS;
      default -> ChronoUnit.DAYS;
    };
  }
}
