package io.grapevine.worker;

import io.grapevine.job.WorkType;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Counts the slots in use, both by attempts and by reservations. Each work type has a limit, which
 * is fixed if the handler specifies one. Otherwise an {@link AdaptiveLimit} determines it, and all
 * such types share the machine: a job of a type with four slots uses a quarter of it. If the owner
 * has configured a number of shared slots, that number replaces every adaptive limit.
 */
final class Capacity {
  private static final double ROUNDING = 1e-6;

  private final int sharedSlots;
  private final SortedMap<WorkType, Integer> fixed;
  private final SortedMap<WorkType, AdaptiveLimit> adaptive = new TreeMap<>();

  /** Has no entry for an idle type, so that {@link #freeSlots} stays fast with many types. */
  private final SortedMap<WorkType, Integer> used = new TreeMap<>();

  /**
   * @param processors the number of processors, which is the initial limit of types without a fixed
   *     one
   * @param limits the limit for each type; 0 if it has no fixed one
   */
  Capacity(int processors, int sharedSlots, Map<WorkType, Integer> limits) {
    this.sharedSlots = sharedSlots;
    this.fixed = new TreeMap<>(limits);
    fixed.values().removeIf(limit -> limit == 0);
    limits.keySet().stream()
        .filter(type -> !fixed.containsKey(type))
        .forEach(type -> adaptive.put(type, new AdaptiveLimit(processors)));
  }

  /** Returns the total number of slots for the type. */
  int limit(WorkType type) {
    AdaptiveLimit found = adaptive.get(type);
    if (found == null) {
      return fixed.getOrDefault(type, 0);
    }
    return isAdaptive() ? found.limit() : sharedSlots;
  }

  /**
   * Whether the limit on shared slots is estimated rather than configured. The worker may exceed an
   * estimated limit.
   */
  boolean isAdaptive() {
    return sharedSlots == 0;
  }

  /** How many more slots of the type can be taken now. */
  int freeSlots(WorkType type) {
    int available = limit(type) - used(type);
    if (adaptive.containsKey(type)) {
      double free = 1 + ROUNDING;
      for (WorkType each : used.keySet()) {
        if (adaptive.containsKey(each)) {
          free -= (double) used(each) / limit(each);
        }
      }
      available = Math.min(available, (int) (free * limit(type)));
    }
    return Math.max(0, available);
  }

  int used(WorkType type) {
    return used.getOrDefault(type, 0);
  }

  /** Whether the two types compete for the same slots. */
  boolean areShared(WorkType one, WorkType other) {
    return one.equals(other) || (adaptive.containsKey(one) && adaptive.containsKey(other));
  }

  /**
   * Returns a representative for all types whose slots {@linkplain #areShared are shared} with the
   * given type.
   */
  WorkType poolOf(WorkType type) {
    return adaptive.containsKey(type) ? adaptive.firstKey() : type;
  }

  /** Takes a slot; the type must be below its limit. */
  void take(WorkType type) {
    if (used(type) >= limit(type)) {
      throw new IllegalStateException("no slot is free for " + type + ": " + this);
    }
    used.merge(type, 1, Integer::sum);
  }

  /** Frees a slot that was taken. */
  void free(WorkType type) {
    if (used(type) == 0) {
      throw new IllegalStateException("no slot is used by " + type + ": " + this);
    }
    used.computeIfPresent(type, (_, slots) -> slots == 1 ? null : slots - 1);
  }

  /** Applies an update to the adaptive limit of a type. Does nothing if its limit is fixed. */
  void adapt(WorkType type, Consumer<AdaptiveLimit> update) {
    AdaptiveLimit found = adaptive.get(type);
    if (found != null && isAdaptive()) {
      update.accept(found);
    }
  }

  @Override
  public String toString() {
    return "slots in use: %s, fixed limits: %s, types with adaptive limits: %s"
        .formatted(used, fixed, adaptive.keySet());
  }
}
