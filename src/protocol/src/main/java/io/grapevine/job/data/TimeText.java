package io.grapevine.job.data;

import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneId;

/**
 * Parses times and time zones as people type them. The methods throw {@link
 * java.time.DateTimeException} for any other text.
 */
public final class TimeText {
  private TimeText() {}

  /**
   * Parses an RFC 3339 time. It may have a space in place of the T, and no colon in its offset. A
   * space before the offset is a plus sign, because a query turns one into the other.
   */
  public static Instant instant(String text) {
    return OffsetDateTime.parse(
            text.replaceFirst("^([0-9-]{10}) ", "$1T")
                .replaceFirst(" (?=[+-])", "")
                .replace(' ', '+')
                .replaceFirst("([+-][0-9]{2})([0-9]{2})$", "$1:$2"))
        .toInstant();
  }

  /** Parses the name of a time zone, in any letter case. */
  public static ZoneId zone(String name) {
    return ZoneId.of(
        ZoneId.getAvailableZoneIds().stream()
            .filter(name::equalsIgnoreCase)
            .findAny()
            .orElse(name));
  }
}
