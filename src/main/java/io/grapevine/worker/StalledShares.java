package io.grapevine.worker;

import static io.grapevine.limits.Comparables.max;

import io.grapevine.job.WorkType;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Finds shares that take far longer than their items usually do. Such an item most likely waits for
 * an answer, so it no longer counts as load. Otherwise a few of them would stop their whole batch.
 *
 * <p>The jobs may also have become longer, and compute. So a share stalls only if a later run has
 * ended quickly. If all slots are taken, room is made for one item from time to time, as a probe.
 */
final class StalledShares {
  private static final int USUAL_TIMES = 50;
  private static final Duration TIME_MIN = Duration.ofSeconds(1);

  /** Most stalled shares, since they may compute after all. */
  private static final int STALLED_MAX = 32;

  /** Time before each probe. On a slow machine that computes, a probe delays all other items. */
  private static final Duration PROBE_PAUSE = Duration.ofSeconds(15);

  private final Capacity capacity;
  private final Map<Assignment, Share> running = new LinkedHashMap<>();
  private final Map<Assignment, WorkType> stalled = new LinkedHashMap<>();
  private Instant nextProbeAt = Instant.MIN;

  /** Start of the latest run that succeeded quickly. */
  private Instant quickRunAt = Instant.MIN;

  private record Share(Reservation bid, Instant startedAt) {}

  StalledShares(Capacity capacity) {
    this.capacity = capacity;
  }

  /** A share with one item begins. Larger ones end by themselves if an item hangs. */
  void started(Assignment assignment, Reservation bid, Instant now) {
    running.put(assignment, new Share(bid, now));
  }

  /** Any run has succeeded. */
  void succeeded(Instant startedAt, int items, Instant now) {
    if (now.isBefore(startedAt.plus(TIME_MIN.multipliedBy(items).dividedBy(2)))) {
      quickRunAt = max(quickRunAt, startedAt);
    }
  }

  /** Any attempt is about to free its slot. */
  void ended(Assignment assignment) {
    running.remove(assignment);
    WorkType type = stalled.remove(assignment);
    if (type != null) {
      capacity.stalled(type, -1);
    }
  }

  /**
   * Makes room beside the shares that have stalled.
   *
   * @param usual run time of an item; absent if it is not known
   */
  void check(Function<Reservation, @Nullable Duration> usual, Instant now) {
    running.forEach(
        (assignment, share) -> {
          Duration each = usual.apply(share.bid());
          WorkType type = share.bid().purpose().kind().type();
          boolean isOvertaken = quickRunAt.isAfter(share.startedAt());
          Instant probeAt = max(nextProbeAt, share.startedAt().plus(PROBE_PAUSE));
          if (each != null
              && (isOvertaken || !now.isBefore(probeAt))
              && stalled.size() < STALLED_MAX
              && now.isAfter(share.startedAt().plus(max(TIME_MIN, each.multipliedBy(USUAL_TIMES))))
              && stalled.putIfAbsent(assignment, type) == null) {
            capacity.stalled(type, 1);
            nextProbeAt = now.plus(PROBE_PAUSE);
          }
        });
  }
}
