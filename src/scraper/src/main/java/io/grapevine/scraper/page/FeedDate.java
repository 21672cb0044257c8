package io.grapevine.scraper.page;

import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The dates of feeds: RFC 822 and RFC 3339, and what sites write instead. */
final class FeedDate {
  private static final List<String> MONTHS =
      List.of("JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC".split(" ", -1));

  /** Feeds often name the wrong day of the week, so it is not read. */
  private static final String WEEKDAY = "(?:(?:MON|TUE|WED|THU|FRI|SAT|SUN)[A-Z]*+[., ]*+)?";

  private static final String DAY = "(?<day>[0-9]{1,2})";
  private static final String MONTH = "(?<month>" + String.join("|", MONTHS) + ")[A-Z]*+\\.?";
  private static final String YEAR = "(?<year>[0-9]{2,4})";
  private static final String TIME =
      "(?:(?:T|,? )(?<hour>[0-9]{1,2}):(?<minute>[0-9]{2})"
          + "(?::(?<second>[0-9]{2})(?:\\.(?<fraction>[0-9]{1,9}))?)?(?: ?(?<half>[AP]M))?"
          + " ?(?<zone>[A-Z]{1,4})?(?<offset>[-+][0-9:]{1,5})?(?: \\([^()]*+\\))?)?";
  private static final List<Pattern> FORMS =
      List.of(
          Pattern.compile(WEEKDAY + DAY + "[ -]" + MONTH + "[ -]" + YEAR + TIME),
          Pattern.compile(WEEKDAY + MONTH + " " + DAY + ",? " + YEAR + TIME),
          Pattern.compile("(?<year>[0-9]{4})-(?<month>[0-9]{2})-" + DAY + TIME));

  private FeedDate() {}

  /**
   * The date in ISO 8601, with a time and an offset if the text has them; empty if it is no date,
   * or its zone is unknown.
   */
  static Optional<String> iso(String text) {
    String plain = text.strip().replaceAll("\\s++", " ").toUpperCase(Locale.ROOT);
    try {
      return FORMS.stream()
          .map(form -> form.matcher(plain))
          .filter(Matcher::matches)
          .findFirst()
          .map(FeedDate::iso);
    } catch (DateTimeException invalid) {
      return Optional.empty();
    }
  }

  private static String iso(Matcher parts) {
    int named = MONTHS.indexOf(parts.group("month")) + 1;
    int month = named > 0 ? named : number(parts, "month");
    LocalDate date = LocalDate.of(year(parts), month, number(parts, "day"));
    if (parts.group("hour") == null) {
      return date.toString();
    }
    LocalDateTime local = date.atTime(time(parts));
    String offset = parts.group("offset");
    if (offset != null) {
      return local.atOffset(ZoneOffset.of(offset)).toString();
    }
    String zone = parts.group("zone");
    return zone == null ? local.toString() : local.atOffset(offset(zone)).toString();
  }

  /** Short years as in RFC 5322 section 4.3. */
  private static int year(Matcher parts) {
    int year = number(parts, "year");
    return parts.group("year").length() == 4 ? year : year + (year < 50 ? 2000 : 1900);
  }

  private static LocalTime time(Matcher parts) {
    int hour = number(parts, "hour");
    String half = parts.group("half");
    String fraction = Objects.requireNonNullElse(parts.group("fraction"), "") + "000000000";
    return LocalTime.of(
        half == null ? hour : hour % 12 + (half.equals("PM") ? 12 : 0),
        number(parts, "minute"),
        number(parts, "second"),
        Integer.parseInt(fraction, 0, 9, 10));
  }

  private static int number(Matcher parts, String name) {
    return Integer.parseInt(Objects.requireNonNullElse(parts.group(name), "0"));
  }

  /** The zones of RFC 822, and others whose names have one meaning. */
  private static ZoneOffset offset(String zone) {
    return ZoneOffset.ofHours(
        switch (zone) {
          case "Z", "UT", "UTC", "GMT" -> 0;
          case "EDT" -> -4;
          case "EST", "CDT" -> -5;
          case "CST", "MDT" -> -6;
          case "MST", "PDT" -> -7;
          case "PST" -> -8;
          case "CET" -> 1;
          case "CEST", "EET" -> 2;
          case "EEST" -> 3;
          case "JST", "KST" -> 9;
          default -> throw new DateTimeException("unknown zone");
        });
  }
}
