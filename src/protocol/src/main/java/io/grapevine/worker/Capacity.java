package io.grapevine.worker;

import io.grapevine.job.WorkType;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Counts the slots in use: those of attempts, and those that are reserved for requesters. Each work
 * type has a limit. It is fixed if the handler names one. Otherwise it is found by an {@link
 * AdaptiveLimit}, and such types share the machine: a job of a type with four slots uses a quarter
 * of it. If the owner has set a number of shared slots, that takes the place of each adaptive
 * limit.
 */
final class Capacity {
  private static final double ROUNDING = 1e-6;

  private final int sharedSlots;
  private final SortedMap<WorkType, Integer> fixed;
  private final SortedMap<WorkType, AdaptiveLimit> adaptive = new TreeMap<>();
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

  /** How many slots of the type there are. */
  int limit(WorkType type) {
    AdaptiveLimit found = adaptive.get(type);
    if (found == null) {
      return fixed.getOrDefault(type, 0);
    }
    return isAdaptive() ? found.limit() : sharedSlots;
  }

  /** Whether the shared limit is the worker's own estimate, which it may exceed. */
  boolean isAdaptive() {
    return sharedSlots == 0;
  }

  /** How many more slots of the type can be taken now. */
  int room(WorkType type) {
    int room = limit(type) - used(type);
    if (adaptive.containsKey(type)) {
      double free = 1 + ROUNDING;
      for (WorkType each : adaptive.keySet()) {
        free -= (double) used(each) / limit(each);
      }
      room = Math.min(room, (int) (free * limit(type)));
    }
    return Math.max(0, room);
  }

  int used(WorkType type) {
    return used.getOrDefault(type, 0);
  }

  /** Whether slots of one type leave less room for the other. */
  boolean areShared(WorkType one, WorkType other) {
    return one.equals(other) || (adaptive.containsKey(one) && adaptive.containsKey(other));
  }

  /**
   * A type that stands for all types whose slots {@linkplain #areShared are shared} with this one.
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
    used.merge(type, -1, Integer::sum);
  }

  /** Applies an update to the adaptive limit of a type. Does nothing if its limit is fixed. */
  void adapt(WorkType type, Consumer<AdaptiveLimit> news) {
    AdaptiveLimit found = adaptive.get(type);
    if (found != null && isAdaptive()) {
      news.accept(found);
    }
  }

  @Override
  public String toString() {
    return "slots in use are %s of fixed limits %s and found limits %s"
        .formatted(used, fixed, adaptive.keySet());
  }
}
