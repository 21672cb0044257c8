package io.grapevine.scheduler.core;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;

/** Deadlines by key, the earliest first. Ties are ordered by when they were set. */
public final class Deadlines<K> {
  private final Map<K, Entry<K>> byKey = new LinkedHashMap<>();
  private final TreeSet<Entry<K>> byTime =
      new TreeSet<>(Comparator.<Entry<K>, Instant>comparing(Entry::at).thenComparing(Entry::order));
  private long nextOrder;

  /** Sets or replaces the deadline of a key. An empty value removes the deadline. */
  public void set(K key, Optional<Instant> at) {
    Entry<K> old = byKey.remove(key);
    if (old != null) {
      byTime.remove(old);
    }
    if (at.isPresent()) {
      Entry<K> entry = new Entry<>(at.get(), nextOrder++, key);
      byKey.put(key, entry);
      byTime.add(entry);
    }
  }

  boolean has(K key) {
    return byKey.containsKey(key);
  }

  public Optional<Instant> earliest() {
    return byTime.isEmpty() ? Optional.empty() : Optional.of(byTime.first().at());
  }

  /** Removes and returns the keys whose deadlines have been reached. */
  public List<K> due(Instant now) {
    List<K> due = new ArrayList<>();
    while (!byTime.isEmpty() && !byTime.first().at().isAfter(now)) {
      Entry<K> entry = byTime.removeFirst();
      byKey.remove(entry.key());
      due.add(entry.key());
    }
    return due;
  }

  private record Entry<K>(Instant at, Long order, K key) {}
}
