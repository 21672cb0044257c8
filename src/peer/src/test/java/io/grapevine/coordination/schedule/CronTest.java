package io.grapevine.coordination.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.zone.ZoneOffsetTransition;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** In Berlin, the clocks change on 31 March and 27 October 2030, both times at 01:00 UTC. */
class CronTest {
  private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");

  /** The times are in UTC. The first is the start, and the others are the ticks that follow. */
  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          five fields           | 15 3 * * *      | 01-01T00:00:00 01-01T02:15:00 01-02T02:15:00
          six fields            | */20 15 3 * * * | 01-01T02:15:20 01-01T02:15:40 01-02T02:15:00
          full names            | 0 3 * january Monday | 01-01T00:00:00 01-07T02:00:00 01-14T02:00:00
          macro                 | @daily          | 01-01T00:00:00 01-01T23:00:00
          missing time          | 30 2 * * *      | 03-30T01:30:00 03-31T01:30:00 04-01T00:30:00
          start after the gap   | 30 2 * * *      | 03-31T01:10:00 03-31T01:30:00
          repeated time         | 30 2 * * *      | 10-26T00:30:00 10-27T00:30:00 10-28T01:30:00
          start in the overlap  | 30 2 * * *      | 10-27T01:10:00 10-28T01:30:00
          every hour, in spring | 30 * * * *      | 03-31T00:00:00 03-31T00:30:00 03-31T01:30:00
          every hour, in autumn | 30 * * * *      | 10-27T00:30:00 10-27T01:30:00 10-27T02:30:00
          full hours, in autumn | @hourly         | 10-27T00:00:00 10-27T01:00:00 10-27T02:00:00
          """)
  void ticksFollowTheExpressionInItsZone(String name, String expression, String times) {
    Cron cron = new Cron(expression, BERLIN);
    String[] ticks = times.split(" ", -1);
    for (int i = 1; i < ticks.length; i++) {
      assertThat(cron.next(utc(ticks[i - 1]), Instant.EPOCH)).as(name).isEqualTo(utc(ticks[i]));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "* * * *",
        "* * * * * * *",
        "61 * * * *",
        "0 0 30 2 *",
        "@never",
        "@reboot",
        "*/90 * * * *",
        "0 1,*/25 * * *",
        "*/61 * * * * *"
      })
  void malformedOrImpossibleExpressionIsRefused(String expression) {
    assertThatIllegalArgumentException().isThrownBy(() -> new Cron(expression, BERLIN));
  }

  /** The days are those of January 2030 up to the 14th. The 6th and the 13th are Sundays. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0 3 * * 0           | 6 13
          0 3 * * 7           | 6 13
          0 3 * jan Sun       | 6 13
          0 3 * * SUN-TUE     | 1 6 7 8 13 14
          0 3 * * FRI-SUN     | 4 5 6 11 12 13
          0 3 * * 5-7         | 4 5 6 11 12 13
          0 3 * * 0-6/2       | 1 3 5 6 8 10 12 13
          0 3 * * 0-7/3       | 2 5 6 9 12 13
          0 3 * * 1-7/2       | 2 4 6 7 9 11 13 14
          0 3 */5 */2 *       | 1 6 11
          0 3 2-12/5,13 * *   | 2 7 12 13
          0 3 */2 * MON       | 7
          0 3 1,2 * */1       | 1 2
          @weekly             | 6 13
          0 0 3 * * */2       | 2 4 6 7 9 11 13 14
          0 0 3 1-7 * MON     | 7
          0 0 3 ? * FRI#2     | 11
          0 0 3 5/4 * *       | 5 9 13
          """)
  void fiveFieldsMatchTheDaysOfACrontabAndSixThoseOfSpring(String expression, String days) {
    Cron cron = new Cron(expression, ZoneOffset.UTC);

    assertThat(
            Stream.iterate(utc("01-01T00:00:00"), tick -> cron.next(tick, Instant.EPOCH))
                .skip(1)
                .takeWhile(utc("01-15T00:00:00")::isAfter)
                .map(tick -> "" + tick.atOffset(ZoneOffset.UTC).getDayOfMonth()))
        .containsExactly(days.split(" ", -1));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0 3 1 * MON     | write six fields: 0 0 3 1 * MON
          0 3 1-31 * 1    | create two schedules
          0 3 1,* * 1     | create two schedules
          0 3 1 * 0-6     | create two schedules
          0 3 * * */2     | Write 0-6/2 to count from Sunday
          0 3 * * 1,*/03  | Write 0-6/03 to count from Sunday
          0 3 1 * */7     | 1-7/7 to count from Monday
          0 3 * * 7-7     | List the days
          0 3 * * 7-2     | List the days
          0 3 * * sun-sun | List the days
          0 3 * * 0-SUN/2 | List the days
          5/15 * * * *    | Write 5-59/15 in place of 5/15
          0 3 * * MON/2   | Write MON-7/2 in place of MON/2
          0 3 ? * MON     | write six fields
          0 3 L * *       | write six fields
          0 3 15W * *     | write six fields
          0 3 * * 5L      | write six fields
          0 3 * * FRI#2   | write six fields
          0 3 * * Montag  | English names
          0 3 * JAN1 *    | English names
          """)
  void fiveFieldsThatACrontabReadsDifferentlyAreRefusedWithAdvice(
      String expression, String advice) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new Cron(expression, BERLIN))
        .withMessageContaining(advice);
  }

  @Test
  void everyAcceptedRangeOfWeekdaysHasTheDaysOfACrontab() {
    List<String> values = List.of("0 1 2 3 4 5 6 7 SUN MON TUE WED THU FRI SAT".split(" ", -1));
    for (String from : values) {
      for (String to : values) {
        int first = values.indexOf(from) % 8;
        int last = to.equals("SUN") && first > 0 ? 7 : values.indexOf(to) % 8;
        for (int step = 1; step <= 7; step++) {
          String expression = "0 3 * * %s-%s/%s".formatted(from, to, step);
          if (first > last
              || first == 7
              || (first == 0 && to.equals("SUN"))
              || (from + to).equals("SUN7")) {
            assertThatIllegalArgumentException().isThrownBy(() -> new Cron(expression, BERLIN));
            continue;
          }
          Set<Integer> days = new HashSet<>();
          for (int day = first; day <= last; day += step) {
            days.add(day % 7);
          }
          assertThat(weekdays(new Cron(expression, BERLIN))).as(expression).isEqualTo(days);
        }
      }
    }
  }

  private static Set<Integer> weekdays(Cron cron) {
    return Stream.iterate(utc("01-01T00:00:00"), tick -> cron.next(tick, Instant.EPOCH))
        .skip(1)
        .limit(7)
        .map(tick -> tick.atZone(BERLIN).getDayOfWeek().getValue() % 7)
        .collect(Collectors.toSet());
  }

  @ParameterizedTest
  @ValueSource(strings = {"0 * * * *", "*/20 * * * *", "30 2 * * *", "0 0-3 * * *"})
  void nextTickIsLaterAndNearAroundTheTransitionsOfAllZones(String expression) {
    Duration maxGap = Duration.ofMinutes(expression.endsWith("* * * *") ? 90 : 26 * 60);
    Set<ZoneOffsetTransition> seen = new HashSet<>();
    for (String name : ZoneId.getAvailableZoneIds()) {
      ZoneId zone = ZoneId.of(name);
      for (String start : List.of("01-01T00:00:00", "07-01T00:00:00")) {
        ZoneOffsetTransition change = zone.getRules().nextTransition(utc(start));
        if (change == null || !seen.add(change)) {
          continue;
        }
        Cron cron = new Cron(expression, zone);
        for (int minutes = -150; minutes <= 150; minutes += 5) {
          Instant after = change.getInstant().plus(Duration.ofMinutes(minutes));
          assertThat(cron.next(after, Instant.EPOCH))
              .as(name)
              .isAfter(after)
              .isBeforeOrEqualTo(after.plus(maxGap));
        }
      }
    }
  }

  private static Instant utc(String time) {
    return Instant.parse("2030-" + time + "Z");
  }
}
