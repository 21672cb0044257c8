package io.grapevine.coordination.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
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
        "*/90 * * * *",
        "0 1,*/25 * * *",
        "*/61 * * * * *"
      })
  void malformedOrImpossibleExpressionIsRefused(String expression) {
    assertThatIllegalArgumentException().isThrownBy(() -> new Cron(expression, BERLIN));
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
