package io.grapevine.coordination.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.WorkType;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.selection.Attributes;
import io.grapevine.testing.CoordinationSamples;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AnnouncerTest {
  @Test
  void announcementsAreFrequentAtTheStartAndThenOncePerInterval() {
    assertThat(secondsOfAnnouncements(Set.of())).containsExactly(0L, 1L, 3L, 7L, 15L, 25L, 35L);
  }

  @Test
  void changedWorkTypesAreAnnouncedAtOnce() {
    assertThat(secondsOfAnnouncements(Set.of(5L, 9L)))
        .containsExactly(0L, 1L, 3L, 5L, 7L, 9L, 15L, 25L, 35L);
  }

  @Test
  void newPeerCausesAnAnnouncementSoon() {
    Announcer announcer =
        new Announcer(
            () ->
                JobSamples.announcement(
                    CoordinationSamples.SELF, "", new TreeSet<>(), null, "1", Attributes.NONE),
            announced -> {},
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

  @Test
  void announcementsInALargeNetworkAreRareAndSpreadOut() {
    List<Long> pauses =
        IntStream.range(0, 50)
            .mapToObj(peer -> pauseAfterTheFirst(peer, _ -> Duration.ofSeconds(60)))
            .toList();

    assertThat(pauses).allMatch(seconds -> seconds >= 30 && seconds <= 90);
    assertThat(pauses).anyMatch(seconds -> seconds < 45).anyMatch(seconds -> seconds > 75);
  }

  @Test
  void announcementComesSoonerWhenTheNetworkShrinks() {
    assertThat(pauseAfterTheFirst(1, second -> Duration.ofSeconds(second < 40 ? 600 : 10)))
        .isEqualTo(40);
  }

  @Test
  void changedCodeVersionIsAnnouncedAtOnce() {
    long[] second = {0};
    List<Long> seconds = new ArrayList<>();
    Announcer announcer =
        new Announcer(
            () ->
                JobSamples.withCode(
                    JobSamples.announcement(
                        CoordinationSamples.SELF, "", new TreeSet<>(), null, "1", Attributes.NONE),
                    new Announcement.Code(second[0] < 5 ? "v1" : "v2", null)),
            _ -> seconds.add(second[0]),
            CoordinationSamples.T0);

    for (; second[0] < 10; second[0]++) {
      announcer.deadlineReached(CoordinationSamples.T0.plusSeconds(second[0]));
    }

    assertThat(seconds).containsExactly(0L, 1L, 3L, 5L, 7L);
  }

  /** The seconds between the first two announcements, while new peers join all the time. */
  private static long pauseAfterTheFirst(int peer, LongFunction<Duration> intervalAt) {
    long[] second = {0};
    List<Long> seconds = new ArrayList<>();
    Announcer announcer =
        new Announcer(
            () ->
                new Announcement(
                    JobSamples.peer(peer),
                    "",
                    new TreeSet<>(),
                    null,
                    "1",
                    Attributes.NONE,
                    intervalAt.apply(second[0]),
                    Announcement.Code.NONE,
                    List.of(),
                    Map.of()),
            _ -> seconds.add(second[0]),
            CoordinationSamples.T0);
    for (; seconds.size() < 2; second[0]++) {
      announcer.deadlineReached(CoordinationSamples.T0.plusSeconds(second[0]));
      announcer.peerJoined(CoordinationSamples.T0.plusSeconds(second[0]));
    }
    return seconds.getLast();
  }

  /** In the first 35 seconds, when the work types change after each of these. */
  private static List<Long> secondsOfAnnouncements(Set<Long> changes) {
    SortedSet<WorkType> types = new TreeSet<>();
    List<Long> seconds = new ArrayList<>();
    Instant[] now = {CoordinationSamples.T0};
    Announcer announcer =
        new Announcer(
            () ->
                JobSamples.announcement(
                    CoordinationSamples.SELF, "", types, null, "1", Attributes.NONE),
            announced -> seconds.add(Duration.between(CoordinationSamples.T0, now[0]).toSeconds()),
            CoordinationSamples.T0);
    while (now[0].isBefore(CoordinationSamples.T0.plusSeconds(35))) {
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
