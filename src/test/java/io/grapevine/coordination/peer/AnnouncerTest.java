package io.grapevine.coordination.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Announcement;
import io.grapevine.job.Attributes;
import io.grapevine.job.WorkType;
import io.grapevine.testing.CoordinationSamples;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class AnnouncerTest {
  @Test
  void announcementsAreFrequentAtTheStartAndThenOncePerInterval() {
    assertThat(secondsOfAnnouncements(Set.of())).containsExactly(0L, 1L, 3L, 7L, 12L, 17L);
  }

  @Test
  void changedWorkTypesAreAnnouncedAtOnce() {
    assertThat(secondsOfAnnouncements(Set.of(5L, 9L)))
        .containsExactly(0L, 1L, 3L, 5L, 7L, 9L, 12L, 17L);
  }

  @Test
  void newPeerCausesAnAnnouncementSoon() {
    Announcer announcer =
        new Announcer(
            () ->
                new Announcement(
                    CoordinationSamples.SELF,
                    "",
                    new TreeSet<>(),
                    null,
                    "1",
                    List.of(),
                    Attributes.NONE),
            announced -> {},
            Duration.ofSeconds(5),
            CoordinationSamples.T0);
    for (int second : new int[] {0, 1, 3}) {
      announcer.deadlineReached(CoordinationSamples.T0.plusSeconds(second));
    }
    Instant joined = CoordinationSamples.T0.plusMillis(3_200);
    announcer.peerJoined(joined);
    announcer.peerJoined(joined.plusMillis(500));
    announcer.deadlineReached(CoordinationSamples.T0.plusSeconds(4));
    assertThat(announcer.nextDeadline()).contains(joined.plusSeconds(1));
  }

  /** In the first 17 seconds, when the work types change after each of these. */
  private static List<Long> secondsOfAnnouncements(Set<Long> changes) {
    SortedSet<WorkType> types = new TreeSet<>();
    List<Long> seconds = new ArrayList<>();
    Instant[] now = {CoordinationSamples.T0};
    Announcer announcer =
        new Announcer(
            () ->
                new Announcement(
                    CoordinationSamples.SELF, "", types, null, "1", List.of(), Attributes.NONE),
            announced -> seconds.add(Duration.between(CoordinationSamples.T0, now[0]).toSeconds()),
            Duration.ofSeconds(5),
            CoordinationSamples.T0);
    while (now[0].isBefore(CoordinationSamples.T0.plusSeconds(17))) {
      now[0] = announcer.nextDeadline().orElseThrow();
      long second = Duration.between(CoordinationSamples.T0, now[0]).toSeconds();
      if (changes.contains(second)) {
        types.add(new WorkType("type-" + second));
      }
      announcer.deadlineReached(now[0]);
    }
    return seconds;
  }
}
