package io.grapevine.storage.jobs;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.limits.BoundedMap;
import java.util.Map;

/**
 * The {@code due_at} at which the next claim of each lane begins to read. Safe for use by many
 * threads.
 *
 * <p>While any transaction holds an old snapshot, as a backup does, PostgreSQL keeps the index
 * entries of all jobs that were claimed since. A claim that began at the start of its lane would
 * visit each of their rows, and a backlog would drain ever more slowly.
 *
 * <p>A cursor is only a hint, since a job can enter its lane ahead of it, for example after a
 * backoff. So each {@link LaneScan} moves it back to the lane's first job, and so does a claim that
 * reaches the end of the lane.
 */
final class LaneCursors {
  static final long START = Long.MIN_VALUE;
  private static final int LANES_MAX = 4_000;

  private final Map<Long, Long> cursors = new BoundedMap<>(LANES_MAX);

  /** Makes the next claim begin no later than here, even if another claim is in progress. */
  synchronized void include(long lane, long dueAt) {
    cursors.merge(lane, dueAt, Math::min);
  }

  /**
   * Removes the cursor for a claim, which {@linkplain #include includes} the rest of the lane
   * afterwards.
   */
  synchronized long remove(long lane) {
    return requireNonNullElse(cursors.remove(lane), START);
  }
}
