package io.grapevine.scheduler;

import io.grapevine.job.Kind;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Values for kinds of jobs. Clients choose the kinds. So when there are many, those are forgotten
 * of which no job waits.
 */
final class KindMap<V> {
  static final int KINDS_MAX = 1_000;

  /** Most kinds that are checked for each new one. */
  private static final int LOOKS_MAX = 16;

  private final SequencedMap<Kind, V> values = new LinkedHashMap<>();
  private final Predicate<Kind> isWaiting;

  KindMap(Predicate<Kind> isWaiting) {
    this.isWaiting = isWaiting;
  }

  @Nullable V find(Kind kind) {
    return values.get(kind);
  }

  /** The value of a kind; a new one if there is none. */
  V get(Kind kind, Supplier<V> create) {
    V known = values.get(kind);
    if (known != null) {
      return known;
    }
    for (int looks = 0; values.size() >= KINDS_MAX && looks < LOOKS_MAX; looks++) {
      Map.Entry<Kind, V> oldest = values.pollFirstEntry();
      if (isWaiting.test(oldest.getKey())) {
        values.putLast(oldest.getKey(), oldest.getValue());
      }
    }
    V created = create.get();
    values.put(kind, created);
    return created;
  }

  Collection<V> values() {
    return values.values();
  }
}
