package io.grapevine.observability;

import io.grapevine.coordination.UsageStore;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.springframework.context.event.EventListener;

/** Counts the tokens that clients use. Without {@code byKey}, the key is "all". */
public final class UsageMeters {
  /** Workers choose their names and those of their models, so further ones count as "other". */
  private static final int SERIES_MAX = 500;

  private final Set<List<String>> series = new HashSet<>();
  private final MeterRegistry registry;
  private final boolean byKey;

  public UsageMeters(MeterRegistry registry, boolean byKey) {
    this.registry = registry;
    this.byKey = byKey;
  }

  @EventListener
  synchronized void used(UsageStore.Use use) {
    List<String> tags = List.of(use.variant(), use.machine(), byKey ? use.client() : "all");
    if (series.size() < SERIES_MAX) {
      series.add(tags);
    }
    List<String> by = series.contains(tags) ? tags : List.of("other", "other", "other");
    GrapevineMeter.TOKENS.add(registry, use.input(), by.get(0), by.get(1), by.get(2), "in");
    GrapevineMeter.TOKENS.add(registry, use.output(), by.get(0), by.get(1), by.get(2), "out");
  }
}
