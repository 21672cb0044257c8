package io.grapevine.libp2p.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class RefusalsTest {
  private static final long SECOND = Duration.ofSeconds(1).toNanos();

  private final Refusals refusals = new Refusals(HostObserver.NOOP);

  @Test
  void logHasNoLineWhenNothingWasRefused() {
    assertThat(refusals.due(0)).isEmpty();
  }

  @Test
  void logHasTheFirstRefusalAtOnceAndFurtherOnesTogether() {
    refusals.refused(HostRefusal.HALF_OPEN_LIMIT, "first");
    assertThat(refusals.due(5 * SECOND))
        .containsExactly(line(HostRefusal.HALF_OPEN_LIMIT, 1, 1, "first"));
    for (int i = 0; i < 311; i++) {
      refusals.refused(HostRefusal.HALF_OPEN_LIMIT, "one of many");
      assertThat(refusals.due(6 * SECOND)).isEmpty();
    }
    refusals.refused(HostRefusal.HALF_OPEN_LIMIT, "last");
    assertThat(refusals.due(34 * SECOND)).isEmpty();
    assertThat(refusals.due(35 * SECOND))
        .containsExactly(line(HostRefusal.HALF_OPEN_LIMIT, 312, 30, "last"));
    assertThat(refusals.due(100 * SECOND)).isEmpty();
  }

  @Test
  void logKeepsReasonsApart() {
    refusals.refused(HostRefusal.GATED, "a");
    assertThat(refusals.due(0)).hasSize(1);
    refusals.refused(HostRefusal.GATED, "b");
    refusals.refused(HostRefusal.STREAM_LIMIT, "c");
    assertThat(refusals.due(SECOND)).containsExactly(line(HostRefusal.STREAM_LIMIT, 1, 1, "c"));
  }

  @Test
  void logBeginsAnewAfterAQuietTime() {
    refusals.refused(HostRefusal.GATED, "a");
    assertThat(refusals.due(0)).hasSize(1);
    refusals.refused(HostRefusal.GATED, "b");
    assertThat(refusals.due(3600 * SECOND)).containsExactly(line(HostRefusal.GATED, 1, 1, "b"));
  }

  private static Refusals.Line line(HostRefusal reason, long times, long seconds, Object detail) {
    return new Refusals.Line(reason, times, Duration.ofSeconds(seconds), detail);
  }
}
