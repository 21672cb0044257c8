package io.grapevine.llm.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.Test;

class UsageMetersTest {
  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

  @Test
  void meterCountsBothDirectionsAndHidesTheKey() {
    new UsageMeters(registry, false).used(new UsageStore.Use("ci", "tiny", "gpu-box", 1, 40, 30));

    assertThat(tokens("key", "all", "model", "tiny", "direction", "in")).isEqualTo(40);
    assertThat(tokens("machine", "gpu-box", "direction", "out")).isEqualTo(30);
  }

  @Test
  void meterHasABoundedNumberOfSeries() {
    UsageMeters meters = new UsageMeters(registry, true);
    for (int model = 0; model < 600; model++) {
      meters.used(new UsageStore.Use("ci", "model-" + model, "gpu-box", 1, 1, 1));
    }

    assertThat(tokens("model", "other", "direction", "in")).isEqualTo(100);
  }

  private double tokens(String... tags) {
    return registry.get("grapevine.tokens").tags(tags).counter().count();
  }
}
