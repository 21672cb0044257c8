package io.grapevine.storage.queue;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.job.JobId;
import io.grapevine.limits.BoundedMap;
import io.grapevine.limits.Comparables;
import java.util.Map;
import java.util.UUID;

/**
 * Tracks the position at which the next claim starts reading each lane. Thread-safe.
 *
 * <p>While any transaction holds an old snapshot, as a backup does, PostgreSQL retains the index
 * entries of all jobs claimed since then. A claim that started at the head of its lane would visit
 * all these dead rows, so a backlog would drain more and more slowly.
 *
 * <p>A cursor is only a hint, because a job can enter the lane before it, for example after a
 * backoff. Each {@link LaneScan} therefore moves the cursor back to the lane's first job, and so
 * does a claim that reaches the end of the lane.
 */
public final class LaneCursors {

  private static final int MAX_LANES = 4_000;

  private final Map<Long, Place> cursors = new BoundedMap<>(MAX_LANES);

  /** A position in a lane. The id breaks ties, because many jobs can have the same due time. */
  public record Place(long dueAt, JobId id) implements Comparable<Place> {
    public static final Place START = new Place(Long.MIN_VALUE, new JobId(new UUID(0, 0)));

    @Override
    public int compareTo(Place other) {
      return dueAt == other.dueAt ? id.compareTo(other.id) : Long.compare(dueAt, other.dueAt);
    }
  }

  /**
   * Ensures that the next claim starts at or before the given position, even if another claim is in
   * progress.
   */
  synchronized void include(long lane, Place place) {
    cursors.merge(lane, place, Comparables::min);
  }

  /** Resets the cursor to the start of the lane. */
  public void rewind(long lane) {
    include(lane, Place.START);
  }

  /**
   * Removes and returns the lane's cursor at the start of a claim. The caller stores the new
   * position with {@link #include} afterwards.
   */
  synchronized Place remove(long lane) {
    return requireNonNullElse(cursors.remove(lane), Place.START);
  }
}
