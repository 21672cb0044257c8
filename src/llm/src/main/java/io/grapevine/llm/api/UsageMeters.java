package io.grapevine.llm.api;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Counts the tokens that clients use. Without {@code byKey}, the key is "all". */
final class UsageMeters {
  /** Workers choose their names and those of their models, so further ones count as "other". */
  private static final int MAX_SERIES = 500;

  private final Set<List<String>> series = new HashSet<>();
  private final MeterRegistry registry;
  private final boolean byKey;

  UsageMeters(MeterRegistry registry, boolean byKey) {
    this.registry = registry;
    this.byKey = byKey;
  }

  synchronized void used(UsageStore.Use use) {
    List<String> tags = List.of(use.model(), use.machine(), byKey ? use.client() : "all");
    if (series.size() < MAX_SERIES) {
      series.add(tags);
    }
    List<String> by = series.contains(tags) ? tags : List.of("other", "other", "other");
    counter(by, "in").increment((double) use.input());
    counter(by, "out").increment((double) use.output());
  }

  private Counter counter(List<String> by, String direction) {
    return Counter.builder("grapevine.tokens")
        .description("Tokens that clients used")
        .tags("model", by.get(0), "machine", by.get(1), "key", by.get(2), "direction", direction)
        .register(registry);
  }
}
