package io.grapevine.job;

import java.util.EnumMap;
import java.util.Map;

/**
 * Divides job starts among the priorities by stride scheduling (Waldspurger and Weihl, 1995). Each
 * priority has a position, which every start advances by a stride that is inversely proportional to
 * the priority's weight. The priority with the lowest position is served next. While all three have
 * jobs that can start, HIGH gets six of ten starts, NORMAL three and LOW one.
 */
public final class PriorityShares {
  private static final int LONGEST_STRIDE = 6;

  private final Map<Priority, Long> positions = new EnumMap<>(Priority.class);
  private long current;

  /** Compares two priorities. The result is negative if {@code one} should be served first. */
  public int compare(Priority one, Priority other) {
    int order = Long.compare(position(one), position(other));
    return order == 0 ? one.compareTo(other) : order;
  }

  /**
   * Records that a priority has waiting jobs again. It gets no extra starts to make up for the time
   * when it had no jobs.
   */
  public void joined(Priority priority) {
    positions.put(priority, Math.max(position(priority), current));
  }

  /**
   * Records a start. A priority that was blocked for a long time may catch up by only a few starts.
   */
  public void started(Priority priority) {
    long position = Math.max(position(priority), current - LONGEST_STRIDE);
    current = Math.max(current, position);
    positions.put(priority, position + stride(priority));
  }

  private long position(Priority priority) {
    return positions.getOrDefault(priority, 0L);
  }

  private static int stride(Priority priority) {
    return switch (priority) {
      case HIGH -> 1;
      case NORMAL -> 2;
      case LOW -> LONGEST_STRIDE;
    };
  }
}
