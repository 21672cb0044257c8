package io.grapevine.coordination.schedule;

import java.util.List;
import java.util.regex.Pattern;

/**
 * Refuses the five-field expressions that Spring would read differently from Vixie cron and cronie.
 *
 * <p>They are refused and not translated, because an author who knows Spring means other days by
 * them than one who knows crontabs. So an accepted expression has the same ticks in both readings.
 */
final class Crontab {
  private static final String VALUE = "([0-9]+|[A-Z]{3})";
  private static final Pattern ITEM =
      Pattern.compile("(?i)%s|(\\*|%<s-%<s)(/[0-9]+)?".formatted(VALUE));
  private static final Pattern STEP_WITHOUT_RANGE =
      Pattern.compile("(?i)%s/[0-9]+".formatted(VALUE));

  /** A crontab counts weekdays from Sunday, and Spring from Monday. */
  private static final Pattern WEEKDAY_STEP = Pattern.compile("\\*/0*[2-7]");

  /** In these ranges, Spring and a crontab may disagree on whether Sunday is day 0 or day 7. */
  private static final Pattern SUNDAY_RANGE = Pattern.compile("(?i)(0*7-|SUN-0*7|(0+|SUN)-SUN).*");

  private static final List<String> LAST_VALUES = List.of("59", "23", "31", "12", "7");

  private Crontab() {}

  /**
   * @param fields the five fields, from the minute to the day of the week
   * @throws IllegalArgumentException with advice, if the two readings differ
   */
  static void requireSameMeaningInSpring(List<String> fields) {
    for (int field = 0; field < fields.size(); field++) {
      for (String item : fields.get(field).split(",", -1)) {
        requireCrontabSyntax(item, LAST_VALUES.get(field));
      }
    }
    String dayOfMonth = fields.get(2);
    String dayOfWeek = fields.get(4);
    // Cron looks only at the first character to decide whether a day field is restricted.
    if (!dayOfMonth.startsWith("*") && !dayOfWeek.startsWith("*")) {
      throw new IllegalArgumentException(
          "it restricts both the day of the month and the day of the week. To run when either matches, as a crontab does, create two schedules. To run when both match, write six fields: 0 %s"
              .formatted(String.join(" ", fields)));
    }
    for (String item : dayOfWeek.split(",", -1)) {
      if (WEEKDAY_STEP.matcher(item).matches()) {
        throw new IllegalArgumentException(
            "the weekdays %s are ambiguous. Write 0-6%s to count from Sunday, as a crontab does, or 1-7%<s to count from Monday"
                .formatted(item, item.substring(1)));
      }
      if (SUNDAY_RANGE.matcher(item).matches()) {
        throw new IllegalArgumentException(
            "the weekdays %s are ambiguous. List the days, as in SUN,MON".formatted(item));
      }
    }
  }

  private static void requireCrontabSyntax(String item, String lastValue) {
    if (STEP_WITHOUT_RANGE.matcher(item).matches()) {
      throw new IllegalArgumentException(
          "a step in a crontab needs a range. Write %s in place of %s"
              .formatted(item.replace("/", "-" + lastValue + "/"), item));
    }
    if (!ITEM.matcher(item).matches()) {
      throw new IllegalArgumentException(
          "'%s' is not valid in a crontab. Use numbers, English names, *, ranges and steps. For ?, L, W and #, write six fields, with 0 for the seconds first"
              .formatted(item));
    }
  }
}
