package io.grapevine.llm;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ServerWatchTest {
  private static final ServerState FOUND =
      new ServerState(
          true, 1, new TreeMap<>(Map.of("llama3:latest", new Model("llama3:latest", "digest", 0))));

  private final Deque<Runnable> looks = new ArrayDeque<>();
  private Duration now = Duration.ZERO;
  private @Nullable ServerState there = FOUND;
  private @Nullable IOException fault;
  private final ServerWatch watch =
      new ServerWatch("http://h", before -> look(), looks::add, () -> now.toNanos());

  private @Nullable ServerState look() throws IOException {
    if (fault != null) {
      throw fault;
    }
    return there;
  }

  private boolean looksAfter(Duration pause) {
    now = now.plus(pause);
    var _ = watch.state();
    boolean isDue = !looks.isEmpty();
    while (!looks.isEmpty()) {
      looks.remove().run();
    }
    return isDue;
  }

  @Test
  void stateNeverWaits() {
    for (int offer = 0; offer < 100; offer++) {
      assertThat(watch.state()).isEmpty();
    }
    assertThat(looks).hasSize(1);
    looks.remove().run();
    assertThat(watch.state()).contains(FOUND);
  }

  @Test
  void serverIsFollowedEveryFewSeconds() {
    assertThat(looksAfter(Duration.ZERO)).isTrue();
    assertThat(looksAfter(ServerWatch.INTERVAL.minusMillis(1))).isFalse();
    there = null;
    assertThat(looksAfter(Duration.ofMillis(1))).isTrue();
    assertThat(watch.state()).isEmpty();
    there = FOUND;
    assertThat(looksAfter(ServerWatch.INTERVAL)).isTrue();
    assertThat(watch.state()).contains(FOUND);
  }

  @Test
  void otherProgramIsRarelyAsked() {
    there = null;
    assertThat(looksAfter(Duration.ZERO)).isTrue();
    assertThat(looksAfter(ServerWatch.OTHER_INTERVAL.minusMillis(1))).isFalse();
    assertThat(looksAfter(Duration.ofMillis(1))).isTrue();
  }

  @Test
  void serverThatRestartsIsAskedOften() {
    looksAfter(Duration.ZERO);
    fault = new ConnectException("refused");
    looksAfter(ServerWatch.INTERVAL);
    for (int look = 0; look < 100; look++) {
      assertThat(looksAfter(ServerWatch.STARTING_INTERVAL)).isTrue();
      assertThat(watch.state()).isEmpty();
    }

    fault = null;
    looksAfter(ServerWatch.STARTING_INTERVAL);
    assertThat(watch.state()).contains(FOUND);
  }

  @Test
  void failedRequestTriggersAnImmediateProbe() {
    looksAfter(Duration.ZERO);
    watch.failed();
    assertThat(looksAfter(Duration.ZERO)).isTrue();
  }
}
