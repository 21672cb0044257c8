package io.grapevine.work.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class EndpointHealthTest {
  private final Deque<Runnable> probes = new ArrayDeque<>();
  private Duration now = Duration.ZERO;
  private Optional<IOException> fault = Optional.empty();
  private EndpointHealth health;

  @BeforeEach
  void knowNothing() {
    health =
        new EndpointHealth(
            HttpForwardHandlerTest.endpoint("http://h:9000/", Map.of()),
            this::connect,
            probes::add,
            () -> now.toNanos());
  }

  private void connect() throws IOException {
    if (fault.isPresent()) {
      throw fault.get();
    }
  }

  /** What is said when everything that was to be probed is probed. */
  private Optional<String> settled() {
    var _ = health.obstacle();
    while (!probes.isEmpty()) {
      probes.remove().run();
    }
    return health.obstacle();
  }

  @Test
  void endpointIsDownUntilItWasReached() {
    assertThat(health.obstacle()).contains("the endpoint of summarise has not been reached yet");
    assertThat(settled()).isEmpty();
  }

  /** TCP has no route to a multicast address, so no packet is sent. */
  @Test
  void endpointWithoutARouteIsReportedAsUnreachable() {
    health =
        new EndpointHealth(HttpForwardHandlerTest.endpoint("http://224.0.0.1:9000/", Map.of()));

    await()
        .untilAsserted(
            () ->
                assertThat(health.obstacle())
                    .contains("the endpoint of summarise cannot be reached from this worker"));
  }

  @Test
  void probesDoNotOverlap() {
    for (int offer = 0; offer < 100; offer++) {
      assertThat(health.obstacle()).isPresent();
    }
    assertThat(probes).hasSize(1);
  }

  @Test
  void probesOfADownEndpointBackOff() {
    fault = Optional.of(new ConnectException("refused"));
    List<Long> probedAt = new ArrayList<>();
    for (; now.compareTo(Duration.ofSeconds(20)) < 0; now = now.plusMillis(50)) {
      var _ = health.obstacle();
      if (!probes.isEmpty()) {
        probedAt.add(now.toMillis());
        probes.remove().run();
      }
    }
    assertThat(probedAt).containsExactly(0L, 250L, 750L, 1_750L, 3_750L, 7_750L, 12_750L, 17_750L);
    fault = Optional.empty();
    now = now.plus(EndpointHealth.MAX_INTERVAL);
    assertThat(settled()).isEmpty();
  }

  @Test
  void jobsUpdateTheHealth() {
    assertThat(settled()).isEmpty();
    for (int job = 0; job < 100; job++) {
      health.failed(new ConnectException("refused"));
    }
    assertThat(health.obstacle()).contains("the endpoint of summarise accepts no connections");
    now = now.plus(EndpointHealth.MIN_INTERVAL);
    assertThat(settled()).isEmpty();
    health.failed(new SocketException("reset"));
    assertThat(health.obstacle()).isEmpty();
  }
}
