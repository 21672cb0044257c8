package io.grapevine.run.awake;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.monitoring.Finding;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SleepInhibitorTest {
  private static final WakeLock MISSING = new WakeLock(List.of("no-such-program", "-i"));

  private final StringBuilder events = new StringBuilder();
  private boolean isWorking;

  private final WakeLock recorded =
      new WakeLock(List.of()) {
        @Override
        Runnable acquire() {
          events.append('[');
          return () -> events.append(']');
        }

        @Override
        String name() {
          return "recorded";
        }
      };

  /** A poll finds work (w) or none (.), and the brackets show when the lock is held. */
  @ParameterizedTest
  @CsvSource({"w.w.w., w.w.w.", "wwww...., ww[ww...].", "ww..w..ww...ww, ww[..w..ww...]ww["})
  void lockIsHeldDuringLastingWorkOnly(String polls, String expected) {
    SleepInhibitor inhibitor = new SleepInhibitor(() -> isWorking, List.of(recorded));
    for (int i = 0; i < polls.length(); i++) {
      isWorking = polls.charAt(i) == 'w';
      events.append(polls.charAt(i));
      inhibitor.poll();
    }

    assertThat(events).hasToString(expected);
  }

  @Test
  void doctorNamesTheFirstLockThatWorksAndReleasesIt() {
    try (var inhibitor = new SleepInhibitor(() -> false, List.of(MISSING, recorded))) {
      assertThat(inhibitor.examine().getFirst().message()).endsWith("recorded");
      assertThat(events).hasToString("[]");
    }
  }

  @Test
  void missingLockIsShownAndIsNoFault() {
    try (var inhibitor = new SleepInhibitor(() -> false, List.of(MISSING))) {
      Finding finding = inhibitor.examine().getFirst();

      assertThat(finding.message()).contains("no-such-program -i: it is not installed");
      assertThat(finding.severity()).isEqualTo(Finding.Severity.NOTE);
    }
  }

  @Test
  @DisabledOnOs(OS.WINDOWS)
  void refusalOfAProgramHasItsReason() {
    WakeLock refusing = new WakeLock(List.of("sh", "-c", "echo Access denied >&2"));

    assertThatThrownBy(refusing::acquire).hasMessage("Access denied");
  }

  @Test
  @DisabledOnOs(OS.WINDOWS)
  void commandOfAProgramEndsWithItsPipe(@TempDir Path folder) throws IOException {
    Path ended = folder.resolve("ended");
    String script = "trap '' TERM; \"$1\"; : >\"$0\"";

    new WakeLock(List.of("sh", "-c", script, ended.toString())).acquire().run();

    await().atMost(Duration.ofSeconds(60)).untilAsserted(() -> assertThat(ended).exists());
  }
}
