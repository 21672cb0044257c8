package io.grapevine.coordination.schedule;

import static java.util.Objects.requireNonNull;

import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.Month;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.support.CronExpression;

/**
 * A cron expression in a time zone. Five fields mean what they mean in a crontab, or {@link
 * Crontab} refuses them. Six fields begin with the seconds, and follow Spring's {@link
 * CronExpression}.
 *
 * <p>Daylight saving time is handled as in Vixie cron. An expression with fixed hours still fires
 * exactly once on the day of a change: a skipped local time fires an hour later, and a repeated
 * local time fires on its first occurrence. An expression that matches every hour follows elapsed
 * time, without a gap.
 */
public final class Cron implements Recurrence {
  private static final int MAX_LENGTH = 255;

  /** The number of values of each field, from the seconds to the day of the week. */
  private static final List<Integer> SIZES = List.of(60, 60, 24, 31, 12, 7);

  private static final Pattern STEP = Pattern.compile("/([^,]+)");

  /** The English name of a weekday or a month, of which Spring knows only three letters. */
  private static final Pattern FULL_NAME =
      Pattern.compile(
          Stream.concat(Stream.of(DayOfWeek.values()), Stream.of(Month.values()))
              .map(Object::toString)
              .collect(Collectors.joining("|", "(?i)\\b(", ")\\b")));

  private final String expression;
  private final ZoneId zone;

  /** The six fields, or a macro such as {@code @daily}. */
  private final List<String> fields;

  private final CronExpression parsed;
  private final boolean isHourly;

  /**
   * @throws IllegalArgumentException if the expression is malformed or matches no real date
   */
  public Cron(String expression, ZoneId zone) {
    if (expression.length() > MAX_LENGTH) {
      throw new IllegalArgumentException("it has more than %s characters".formatted(MAX_LENGTH));
    }
    String abbreviated = FULL_NAME.matcher(expression).replaceAll(it -> it.group().substring(0, 3));
    this.fields = new ArrayList<>(List.of(abbreviated.strip().split("\\p{javaWhitespace}+", -1)));
    if (fields.size() == 5) {
      Crontab.requireSameMeaningInSpring(fields);
      fields.addFirst("0");
    }
    if (fields.size() != 6 && !fields.getFirst().startsWith("@")) {
      throw new IllegalArgumentException("it needs five fields, or six with the seconds first");
    }
    this.expression = expression;
    this.zone = zone;
    this.parsed = CronExpression.parse(String.join(" ", fields));
    requireStepsInRange(fields);
    this.isHourly = fields.size() == 6 ? fields.get(2).equals("*") : fields.contains("@hourly");
    if (parsed.next(LocalDate.EPOCH.atStartOfDay()) == null) {
      throw new IllegalArgumentException("no such date exists");
    }
  }

  /**
   * Rejects a step that exceeds its field's range. For example, minute steps restart at each full
   * hour, so a step of 90 minutes would fire every hour.
   */
  private static void requireStepsInRange(List<String> fields) {
    for (int field = 0; field < fields.size(); field++) {
      Matcher step = STEP.matcher(fields.get(field));
      while (step.find()) {
        if (Integer.parseInt(step.group(1)) > SIZES.get(field)) {
          throw new IllegalArgumentException(
              "the step in %s is larger than its field, which has %s values"
                  .formatted(fields.get(field), SIZES.get(field)));
        }
      }
    }
  }

  public String expression() {
    return expression;
  }

  public ZoneId zone() {
    return zone;
  }

  @Override
  public Instant next(Instant after, Instant anchor) {
    if (isHourly) {
      return nextInRealTime(after);
    }
    // Start an hour early, because a tick that daylight saving time has postponed may have a local
    // time that is already past.
    LocalDateTime local = LocalDateTime.ofInstant(after.minus(Duration.ofHours(1)), zone);
    do {
      local = requireNonNull(parsed.next(local));
    } while (!local.atZone(zone).toInstant().isAfter(after));
    return local.atZone(zone).toInstant();
  }

  /**
   * Searches each period with a constant UTC offset separately. When given a time zone, Spring can
   * return an earlier time if the offset does not change on a full hour.
   */
  private Instant nextInRealTime(Instant after) {
    ZoneRules rules = zone.getRules();
    Instant from = after.plusNanos(1);
    while (true) {
      Instant tick =
          requireNonNull(parsed.next(from.minusNanos(1).atOffset(rules.getOffset(from))))
              .toInstant();
      ZoneOffsetTransition change = rules.nextTransition(from);
      if (change == null || tick.isBefore(change.getInstant())) {
        return tick;
      }
      from = change.getInstant();
    }
  }

  /**
   * Five fields equal the same fields after a 0 for the seconds. A schedule therefore keeps a tick
   * that is due when it is declared again in the other form.
   */
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Cron cron && fields.equals(cron.fields) && zone.equals(cron.zone);
  }

  @Override
  public int hashCode() {
    return Objects.hash(fields, zone);
  }

  /** Returns the expression and the zone, as in {@code 0 3 * * * Europe/Berlin}. */
  @Override
  public String toString() {
    return expression + " " + zone;
  }
}
